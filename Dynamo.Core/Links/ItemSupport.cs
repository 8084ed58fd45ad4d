using Dynamo.Core.Membership;

namespace Dynamo.Core.Links;

/// <summary>
/// Items need feature level 0.7.0 here and in every linked site. A mark remembers each site's level, so that writes do not
/// depend on a link being up.
/// </summary>
internal static class ItemSupport
{
    private const string Remedy = "upgrade all its nodes, and turn dynamo.cluster.hold-feature-level off";

    /// <returns>Null: the cluster's own nodes know items.</returns>
    public static string? WhyTooOld(string name, FeatureLevel level) => level >= FeatureLevel.V070 ? null
        : $"{name} is at feature level {level.Release()}, and sort keys need 0.7.0: {Remedy}";

    /// <returns>Null: items may be written.</returns>
    public static string? WhyNotLinked(SiteCompleteness site)
    {
        if (site.Site.IsEmpty) return null;
        foreach (var peer in site.Links.PeersOf(site.Name))
        {
            if (site.Site[MarkKind.OlderSite, peer] is { Stage: MarkStage.Open } mark
                && mark.Version == IdOf(site.Links, peer))
                return $"sort keys need feature level 0.7.0 in the linked data centre {peer} too: {Remedy}";
        }
        return null;
    }

    /// <summary>Records a peer's level. It never falls.</summary>
    public static ClusterState Note(ClusterState state, string peer, bool takesItems) =>
        !state.Links.Datacenters.ContainsKey(peer) ? state : state.With(state.Site.With(
            MarkKind.OlderSite, peer, new SiteMark(IdOf(state.Links, peer), takesItems ? MarkStage.Closed : MarkStage.Open)));

    /// <summary>Call when the own level rises. The peers of that moment count as older until they say otherwise.</summary>
    public static ClusterState DoubtPeers(ClusterState state, string self) =>
        state.Links.PeersOf(self).Aggregate(state, (noted, peer) => Note(noted, peer, takesItems: false));

    private static long IdOf(LinkState links, string peer) => links.Datacenters[peer].Id;
}
