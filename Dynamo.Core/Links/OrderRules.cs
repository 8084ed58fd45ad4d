using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Links;

/// <summary>Says when an operator's order about links is safe to rely on (docs/decisions/datacenters.md).</summary>
internal static class OrderRules
{
    /// <summary>An order on this many members survives the disk losses that a write survives, and any two such sets overlap.</summary>
    public static int Quorum(int members, int defaultW) => Math.Min(members, Math.Max(defaultW, QuorumRules.Majority(members)));

    /// <summary>Whether a state has every link, unlink and list of sites that another has.</summary>
    public static bool HasOrdersOf(this LinkState links, LinkState other) =>
        other.Scopes.All(scope =>
            links.Scopes.GetValueOrDefault(scope.Key) is { } own && ReferenceEquals(own.Merge(scope.Value), own))
        && other.Datacenters.All(site => links.Datacenters.GetValueOrDefault(site.Key) is { } own
            && (own.Id, !links.IsLinked(site.Key)).CompareTo((site.Value.Id, !other.IsLinked(site.Key))) >= 0);

    /// <summary>
    /// Whether a peer's news would separate this site from a third one. The sender may have missed a later order by which
    /// its site gave up all its peers, and so removed only itself.
    /// </summary>
    /// <param name="heard">The links after <see cref="Linking.Heard"/>.</param>
    public static bool NeedsConfirmation(LinkState links, LinkState heard, string self, string peer) =>
        links.IsLinked(peer) && heard.IsLinked(peer) && links.PeersOf(self).Concat(UnknownGivenUp(links, heard)).Any(third =>
            third != peer && (heard.Datacenters[third].IsGivenUp || heard.Datacenters[self].IsGivenUp));

    /// <summary>The sites that a peer has linked and given up since this site has last heard from it.</summary>
    public static IEnumerable<string> UnknownGivenUp(LinkState links, LinkState theirs) =>
        theirs.Datacenters.Where(site => site.Value.IsGivenUp && !links.Datacenters.ContainsKey(site.Key)).Select(site => site.Key);

    /// <summary>
    /// The sites in which every member must save a link. A node that does not know of it could acknowledge a write alone
    /// that the recovery point has passed, or take a write of a bucket that stays elsewhere. A repeated link needs them
    /// too, because the earlier command may have failed. A link that only brings new addresses needs none.
    /// </summary>
    public static IEnumerable<string> MustAllSaveLink(LinkState before, LinkState linked, string self, string newcomer)
    {
        if (HasMoved(before, linked, self, newcomer)) return [];
        var newlyExcluded = linked.PeersOf(self).Where(site =>
            linked.Scopes.Keys.Any(bucket => linked.Strands(site, bucket) && before.Holds(site, bucket)));
        return newlyExcluded.Union([self, newcomer]);
    }

    /// <summary>
    /// The sites in which every member must save a bucket's list of sites, because they must refuse the bucket. A repeated
    /// list needs them too. A list that adds a site needs only those that it newly leaves out.
    /// </summary>
    public static IEnumerable<string> MustAllSaveList(LinkState before, LinkState listed, string self, string bucket)
    {
        var addsSite = listed.PeersOf(self).Any(site => listed.Holds(site, bucket) && !before.Holds(site, bucket));
        var excluded = listed.PeersOf(self).Where(site => listed.Strands(site, bucket));
        return addsSite ? excluded.Where(site => before.Holds(site, bucket)) : excluded;
    }

    private static bool HasMoved(LinkState before, LinkState after, string self, string peer) =>
        before.PeersOf(self).Contains(peer)
        && !before.Datacenters[peer].Contacts.Items.SequenceEqual(after.Datacenters[peer].Contacts.Items);
}
