namespace Dynamo.Storage.Store;

/// <summary>Lets a node take over the store that it wrote under its cluster's former name.</summary>
/// <param name="WhyNot">Gets the store's named values before any write. Returns the reason to refuse, or null.</param>
internal sealed record ClusterRename(string FormerName, Func<IReadOnlyDictionary<string, byte[]>, string?> WhyNot);
