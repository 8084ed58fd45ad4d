using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Gossip;

/// <summary>
/// A drained node's notice that its process is about to end. Peers believe that it is up until they detect its end, and
/// a request that they relayed to it meanwhile would time out in doubt. The notice says nothing about the node's records.
/// </summary>
internal static class StopNotices
{
    public static ClusterState Give(ClusterState state, NodeId self) =>
        state.IsFounded ? With(state, self, isOn: true) : state;

    public static ClusterState Withdraw(ClusterState state, NodeId self) =>
        IsGiven(state, self) ? With(state, self, isOn: false) : state;

    public static bool IsGiven(ClusterState state, NodeId node) => state.Entries[EntryTag.Stopping, node.Name].IsOn;

    /// <summary>The node has marked the end of its handoff. It refuses all requests, and its process may have ended.</summary>
    public static bool HasStopped(ClusterState state, NodeId node) =>
        state.Site[MarkKind.CleanStop, node.Name] is { Stage: MarkStage.Open } mark
        && state.Members.GetValueOrDefault(node)?.Incarnation == mark.Version;

    /// <summary>Whether a request may be sent to the node.</summary>
    public static bool MayRespond(ClusterView view, NodeId node) =>
        node == view.Self || !(IsGiven(view.State, node) || HasStopped(view.State, node));

    /// <summary>The nodes that have given notice.</summary>
    public static IEnumerable<NodeId> Stopping(ClusterState state) =>
        from entry in state.Entries.All(EntryTag.Stopping)
        let node = new NodeId(entry.Name)
        where entry.Entry.IsOn && state.Members.GetValueOrDefault(node) is { IsGone: false }
        select node;

    public static bool AreEqual(ClusterState a, ClusterState b) =>
        a.Entries.All(EntryTag.Stopping).SequenceEqual(b.Entries.All(EntryTag.Stopping));

    /// <summary>The members that may relay requests to this node.</summary>
    public static IEnumerable<Member> Recipients(ClusterView view) => view.State.Members.Values.Where(member =>
        member.Id != view.Self && !member.IsGone && !view.Unreachable.Contains(member.Id) && !IsGiven(view.State, member.Id));

    private static ClusterState With(ClusterState state, NodeId node, bool isOn) =>
        state.With(state.Entries.WithFlag(EntryTag.Stopping, node.Name, isOn));
}
