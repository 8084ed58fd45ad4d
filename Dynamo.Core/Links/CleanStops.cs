using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Links;

/// <summary>
/// A node that is down may hold the only copy of an acknowledged write, unless it gave its peers all its records before
/// it stopped. A proof between data centres goes on without one such node (docs/decisions/datacenters.md).
/// </summary>
internal static class CleanStops
{
    public const string DoesNotServe = "this node does not serve";

    /// <summary>Why a stopping node begins no handoff; null: all its records can get to other primaries.</summary>
    public static string? WhyNotBegin(Placement owners) =>
        WhyImpossible(owners) ?? (Down(owners.View) is [var down, ..] ? $"node {down} is down" : null);

    /// <summary>Why the pushes that followed one ring prove nothing now; null: the node may set its mark.</summary>
    /// <param name="now">Null: the node no longer serves.</param>
    public static string? WhyOutdated(Placement used, Placement? now)
    {
        if (now is null) return DoesNotServe;
        return now.View.Ring.Epoch != used.View.Ring.Epoch ? "the ring has changed" : WhyImpossible(now);
    }

    public static SiteState MarkOf(Member node) =>
        SiteState.Empty.With(MarkKind.CleanStop, node.Id.Name, new SiteMark(node.Incarnation));

    public static bool HasMark(ClusterState state, SiteState mark) => state.Site.Merge(mark).Hash == state.Site.Hash;

    public static NodeId[] Down(ClusterView view) => [.. view.State.RingMembers.Where(node => !view.IsHealthy(node)).Order()];

    /// <summary>The only member that is down, if it has stopped cleanly and no peer has seen it since.</summary>
    public static NodeId? Excused(Placement owners) =>
        Down(owners.View) is [var node] && owners.Sizes[0] > 1 && StopNotices.HasStopped(owners.View.State, node) ? node : null;

    /// <summary>The members that are down and hold up a proof.</summary>
    public static NodeId[] Awaited(Placement owners) => Excused(owners) is null ? Down(owners.View) : [];

    /// <summary>
    /// The node has restarted, and its peers may still prove without it. They would miss a write that it acknowledged alone.
    /// </summary>
    public static bool MustNotWriteAlone(ClusterView view, string site) =>
        view.State.Site.IsOpen(MarkKind.CleanStop, view.Self.Name) && view.State.Links.PeersOf(site).Any();

    /// <summary>
    /// Closes the marks of nodes that run again. A node's own is closed by a peer, which so confirms that it knows.
    /// </summary>
    public static ClusterState CloseEnded(ClusterState state, NodeId self)
    {
        foreach (var (name, mark) in state.Site.All(MarkKind.CleanStop))
        {
            var node = new NodeId(name);
            if (state.Members.GetValueOrDefault(node)?.Incarnation > mark.Version
                && (node != self || state.RingMembers.Count() == 1))
                state = state.With(state.Site.With(MarkKind.CleanStop, name, MarkStage.Closed));
        }
        return state;
    }

    private static string? WhyImpossible(Placement owners)
    {
        var view = owners.View;
        if (view.Ring.IsNone || view.IsInDoubt) return DoesNotServe;
        if (view.Ring.Nodes.Count <= 1) return "the ring has only one node";
        if (!view.State.Ring.IsSettled) return "the ring is changing";
        if (view.State.OpenMoves.Any()) return "the N of a bucket is changing";
        return owners.Sizes[0] > 1 ? null : "some keys have only one replica (N = 1)";
    }
}
