using Dynamo.Core.Membership;

namespace Dynamo.Core.Identity;

/// <summary>Decides which cluster a list of contacts or seeds means (docs/decisions/identity.md).</summary>
internal static class ClusterChoice
{
    /// <summary>Whether the responses suffice, so that nobody need wait for the other contacts.</summary>
    /// <param name="seen">One for each node that has responded.</param>
    public static bool IsDecided(IReadOnlyCollection<NodeAddress> contacts, IReadOnlyCollection<ClusterSighting> seen) =>
        seen.Count >= contacts.Count || seen.Any(one => one.IsFormed && contacts.All(one.Lists));

    /// <returns>The chosen cluster, or each of several between which nothing decides. Waiting nodes do not count.</returns>
    public static ClusterSighting[] Among(IReadOnlyCollection<ClusterSighting> seen)
    {
        ClusterSighting[] formed = [.. seen.Where(one => one.IsFormed)];
        ClusterSighting[] complete =
            [.. formed.Where(one => formed.All(other => one.Lists(other.Source))).DistinctBy(one => one.Identity)];
        return complete.Length == 1 ? complete : [.. formed.DistinctBy(one => one.Identity)];
    }

    public static string Conflict(string what, IEnumerable<ClusterSighting> clusters) =>
        $"the {what} belong to different clusters: {string.Join("; ", clusters.Select(one => $"{one}").Order(StringComparer.Ordinal))}";
}
