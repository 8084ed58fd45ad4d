using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Links;

/// <summary>
/// Tells a site that was started from copies of its data directories from one in which a single node was. Peers refill a
/// single node. If a refill finds no complete replica, the site may hold keys that its peers have deleted and reaped.
/// </summary>
internal static class Copies
{
    public static ClusterState Mark(ClusterState state, NodeId node, long nowMs) => state.With(SiteState.Empty.With(
        MarkKind.Copy, node.Name, new SiteMark(Math.Max(nowMs, (state.Site[MarkKind.Hold, ""]?.Version ?? 0) + 1))));

    /// <summary>Whether a node must send nothing. A node without gaps and losses has outlived the copies.</summary>
    /// <param name="isDoubtful">The node's store has gaps or losses, or may have been refilled from one with losses.</param>
    public static bool Holds(SiteState site, bool isDoubtful) =>
        site.IsOpen(MarkKind.Hold, "") || (isDoubtful && site.All(MarkKind.Copy).Any());

    /// <summary>One node's verdict on the open marks.</summary>
    /// <param name="hasGaps">Also after a refill, until the node has seen that no peer has losses.</param>
    public static SiteState Judge(ClusterState state, NodeId self, string name, bool hasGaps, bool hasLosses)
    {
        var site = state.Site;
        if (!state.Links.PeersOf(name).Any()) return Merge(site);
        foreach (var (node, copy) in site.All(MarkKind.Copy))
        {
            // A merge closes only the marks that its node knew. Any other mark holds the site again.
            var merged = site[MarkKind.Hold, ""] is { Stage: MarkStage.Closed } hold ? hold.Version : 0;
            if (hasLosses) site = site.With(MarkKind.Hold, "", new SiteMark(Math.Max(copy.Version, merged + 1)));
            else if (node == self.Name ? !hasGaps : state.IsGone(new NodeId(node)))
                site = site.With(MarkKind.Copy, node, MarkStage.Closed);
        }
        return site;
    }

    /// <summary>The operator accepts that deleted keys may come back.</summary>
    public static SiteState Merge(SiteState site) => site.Close(MarkKind.Hold).Close(MarkKind.Copy);
}
