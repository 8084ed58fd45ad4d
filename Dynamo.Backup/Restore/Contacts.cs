using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Backup.Restore;

/// <summary>Chooses the nodes for a request of a restore that any member can take.</summary>
internal static class Contacts
{
    /// <summary>The node that sent the directory comes first, and the nodes that it believes down come last.</summary>
    public static IEnumerable<NodeAddress> InOrder(ClusterDirectory cluster) => cluster.State.Present
        .OrderBy(member => member.Id != cluster.Node)
        .ThenBy(member => cluster.Unreachable.Contains(member.Id))
        .Select(member => member.Address);
}
