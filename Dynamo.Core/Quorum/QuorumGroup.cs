using System.Collections.Immutable;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Quorum;

/// <summary>Nodes of which a number must respond. A joint quorum is a list of groups, and needs each of them.</summary>
internal sealed record QuorumGroup(ImmutableArray<NodeId> Nodes, int Needed)
{
    /// <param name="min">A lower bound for each group's <see cref="Needed"/>.</param>
    /// <returns>The first group that lacks responses; null: the joint quorum is met.</returns>
    public static (int Needed, int Had)? Shortfall(IEnumerable<QuorumGroup> groups, ICollection<NodeId> responded, int min)
    {
        foreach (var group in groups)
        {
            var (needed, had) = (Math.Max(min, group.Needed), group.Nodes.Count(responded.Contains));
            if (had < needed) return (needed, had);
        }
        return null;
    }
}
