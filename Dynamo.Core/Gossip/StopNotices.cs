using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Gossip;

/// <summary>
/// A drained node's notice that its process is about to end. Peers believe that it is up until they detect its end, and
/// a request that they relayed to it meanwhile would time out in doubt. The notice says nothing about the node's records.
/// </summary>
internal static class StopNotices
{
    /// <summary>Waits for the level, because a node that is rolled back to an older release would never withdraw it.</summary>
    public static ClusterState Give(ClusterState state, NodeId self) =>
        state.Level < FeatureLevel.V0120 ? state : With(state, self, isOn: true);

    public static ClusterState Withdraw(ClusterState state, NodeId self) =>
        IsGiven(state, self) ? With(state, self, isOn: false) : state;

    public static bool IsGiven(ClusterState state, NodeId node) => state.Entries[EntryTag.Stopping, node.Name].IsOn;

    public static bool AreEqual(ClusterState a, ClusterState b) =>
        a.Entries.All(EntryTag.Stopping).SequenceEqual(b.Entries.All(EntryTag.Stopping));

    /// <summary>The members that may relay requests to this node.</summary>
    public static IEnumerable<Member> Recipients(ClusterView view) => view.State.Members.Values.Where(member =>
        member.Id != view.Self && !member.IsGone && !view.Unreachable.Contains(member.Id) && !IsGiven(view.State, member.Id));

    private static ClusterState With(ClusterState state, NodeId node, bool isOn) =>
        state.With(state.Entries.WithFlag(EntryTag.Stopping, node.Name, isOn));
}
