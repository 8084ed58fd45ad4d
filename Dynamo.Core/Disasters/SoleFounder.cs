using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Disasters;

/// <summary>
/// A sole founder is its own majority. On an empty disk it cannot know that its cluster has grown, so its configuration
/// must say that (docs/decisions/disasters.md).
/// </summary>
internal static class SoleFounder
{
    private const int MaxSeeds = 3;

    /// <returns>Null: the node is no sole founder, or is still the whole ring.</returns>
    public static string? Warning(IReadOnlyCollection<NodeId> founders, NodeId self, ClusterState state)
    {
        if (founders.Count == 0 || founders.Any(founder => founder != self)) return null;
        var owners =
            state.Present.Where(member => member.Id != self && state.Ring.Serving.PartitionsOwnedBy(member.Id) > 0);
        string[] seeds = [.. owners.Take(MaxSeeds).Select(member => $"\"{member.Address}\"")];
        if (seeds.Length == 0) return null;
        // Without seeds, a node with no founders is its own founder again.
        return $"node {self} is still configured as the only founder, so on an empty disk it could found a second "
            + $"cluster. Set dynamo.cluster.founders = [] and dynamo.cluster.seeds = [{string.Join(", ", seeds)}] in "
            + "its configuration. No restart is needed, but this warning stays until the next one";
    }
}
