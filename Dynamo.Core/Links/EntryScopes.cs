using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Links;

/// <summary>
/// Keeps each site's index entries in that site, by an ordinary scope that the site sets itself, so that hash trees and
/// journals go by one list. Stored links may lack that scope, which then waits until each peer has announced its purge.
/// </summary>
internal static class EntryScopes
{
    /// <summary>Announces that this site purges foreign entries, and confines its entries once every peer has announced.</summary>
    public static ClusterState Reconcile(ClusterState state, string self)
    {
        if (!state.Links.IsLinked(self)) return state;
        var links = HavePeersAnnounced(state.Links, self) ? Confine(state.Links, self) : Announce(state.Links, self);
        return links == state.Links ? state : state.With(links);
    }

    private static bool HavePeersAnnounced(LinkState links, string self) =>
        links.PeersOf(self).All(peer => links.IsAutomatic(IndexBucket.Of(peer)));

    public static LinkState Confine(LinkState links, string site)
    {
        var bucket = IndexBucket.Of(site);
        if (IsConfined(links, bucket)) return links;
        var version = Math.Max(LinkState.AutomaticVersion, links.Scopes.GetValueOrDefault(bucket)?.Version ?? 0) + 1;
        return links.With(bucket, new Revised<string>(version, [site]));
    }

    /// <summary>The bucket holds a site's entries, and is no longer shared.</summary>
    public static bool IsConfined(LinkState links, string bucket) =>
        links.IsAutomatic(bucket) && links.Scopes[bucket].Items is [var site] && IndexBucket.Of(site) == bucket;

    /// <summary>The other sites' buckets whose entries this site may purge, because no link would bring them back.</summary>
    public static HashSet<string> Foreign(ClusterState state, string self) =>
    [
        .. from site in state.Links.Datacenters.Keys
           let bucket = IndexBucket.Of(site)
           where site != self && state.Links.PeersOf(self, bucket).All(peer => peer != site)
           select bucket,
    ];

    private static LinkState Announce(LinkState links, string site)
    {
        var bucket = IndexBucket.Of(site);
        return links.IsAutomatic(bucket) ? links
            : links.With(bucket, new Revised<string>(LinkState.AutomaticVersion, links.Scopes.GetValueOrDefault(bucket)?.Items ?? []));
    }
}
