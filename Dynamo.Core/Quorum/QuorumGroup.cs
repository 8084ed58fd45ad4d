using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Quorum;

/// <summary>
/// Nodes of which a number must respond. A joint quorum is a list of groups, and needs each of them. Gets, puts, listings,
/// links, restores and handoff all count with this type.
/// </summary>
internal sealed record QuorumGroup(ImmutableArray<NodeId> Nodes, int Needed)
{
    /// <summary>A group that needs all of its nodes, if it has fewer than <paramref name="needed"/>.</summary>
    public static QuorumGroup Of(ImmutableArray<NodeId> nodes, int needed) => new(nodes, Math.Min(needed, nodes.Length));

    public static QuorumGroup MajorityOf(ImmutableArray<NodeId> nodes) => new(nodes, QuorumRules.Majority(nodes.Length));

    /// <param name="min">A lower bound for each group's <see cref="Needed"/>.</param>
    /// <returns>The first group that lacks responses; null: the joint quorum is met.</returns>
    public static (int Needed, int Had)? Shortfall(IEnumerable<QuorumGroup> groups, Func<NodeId, bool> hasResponded, int min = 0)
    {
        foreach (var group in groups)
        {
            var (needed, had) = (Math.Max(min, group.Needed), group.Nodes.Count(hasResponded));
            if (had < needed) return (needed, had);
        }
        return null;
    }
}
