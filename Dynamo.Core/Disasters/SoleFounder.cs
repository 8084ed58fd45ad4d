using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Disasters;

/// <summary>
/// A node with neither founders nor seeds founds a cluster on every empty disk. So once its ring has grown, its
/// configuration must say that (docs/decisions/identity.md).
/// </summary>
internal static class SoleFounder
{
    private const int MaxSeeds = 3;

    /// <summary>Why such a node lets no other node in, for as long as it is the whole ring.</summary>
    public static string? WhyClosed(NodeId self, NodeId peer, ClusterState state) =>
        state.Members.ContainsKey(peer) || state.RingMembers.Any(member => member != self) ? null
            : $"node {self} has neither dynamo.cluster.founders nor seeds, so a lost disk would split its cluster: restart "
                + "it with the addresses of all nodes as seeds";

    /// <returns>Null: the node is still the whole ring.</returns>
    public static string? Warning(NodeId self, ClusterState state)
    {
        var owners =
            state.Present.Where(member => member.Id != self && state.Ring.Serving.PartitionsOwnedBy(member.Id) > 0);
        string[] seeds = [.. owners.Take(MaxSeeds).Select(member => $"\"{member.Address}\"")];
        if (seeds.Length == 0) return null;
        return $"node {self} has neither founders nor seeds, so on an empty disk it would found a second cluster. Set "
            + $"dynamo.cluster.seeds = [{string.Join(", ", seeds)}] in its configuration. No restart is needed, but this "
            + "warning stays until the next one";
    }
}
