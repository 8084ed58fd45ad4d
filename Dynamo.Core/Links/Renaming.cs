using Dynamo.Core.Membership;

namespace Dynamo.Core.Links;

/// <summary>The effects of a cluster's new name on its link state, which knows data centres by name.</summary>
internal static class Renaming
{
    /// <returns>Null: the cluster can take the name.</returns>
    public static string? WhyNot(LinkState links, string former, string name) =>
        links.PeersOf(former).ToArray() is { Length: > 0 } peers
            ? $"a linked cluster cannot be renamed, because {string.Join(", ", peers)} would stop replicating with it"
        : links.Datacenters.ContainsKey(name) ? $"{name} is the name of a data centre that was linked before, so choose another"
        : null;

    /// <summary>
    /// Moves the buckets that stay in the former name to the new one. Every node computes the same lists at its start.
    /// Once a list or a link has the new name, the former one may mean another cluster, and stays.
    /// </summary>
    public static LinkState Apply(LinkState links, string former, string name) => links.Datacenters.ContainsKey(name) ? links
        : links.Scopes.Where(scope => scope.Value.Items.Contains(former) && !scope.Value.Items.Contains(name)).Aggregate(
            links, (all, scope) => all.With(scope.Key, new Revised<string>(
                scope.Value.Version + 1, [.. scope.Value.Items.Replace(former, name).Order(StringComparer.Ordinal)])));
}
