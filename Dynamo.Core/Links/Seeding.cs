using System.Collections.Immutable;
using Dynamo.Core.Membership;
using static Dynamo.Core.Links.SiteCompleteness;

namespace Dynamo.Core.Links;

/// <summary>What a peer has proved to this site under the current scopes.</summary>
/// <param name="Proved">The peer's facts, once any proof has ended; null before.</param>
/// <param name="ProvedAgain">The peer's facts when this site asked for a proof under the current links, once that has ended.</param>
internal readonly record struct Delivery(SiteFacts? Proved, SiteFacts? ProvedAgain);

/// <summary>
/// Opens and ends the seeding of a site's buckets. A seeding ends complete only through a proof from a complete source.
/// Without such a source it ends as lost: the bucket serves, and the site says that it is incomplete.
/// </summary>
internal static class Seeding
{
    private const int MaxCompleteBuckets = 1000;

    /// <summary>A cluster with data is linked: it lacks the other site's buckets, and keeps serving its own.</summary>
    public static SiteState Merging(Datacenter own, ImmutableArray<string> inUse) =>
        own.Status == LinkStatus.Seeding || inUse.Length is 0 or > MaxCompleteBuckets ? SiteState.Empty
            : SiteState.Empty.With(MarkKind.Fill, AllBuckets, new SiteMark(own.Id) { Names = inUse });

    /// <summary>Marks the buckets whose keys stay in other sites. Their seeding begins when their scope widens.</summary>
    public static ClusterState MarkAbsent(ClusterState state, string self)
    {
        var (links, site) = (state.Links, state.Site);
        var own = links.Datacenters.GetValueOrDefault(self);
        // The mark outlives an unlink, which ends the status.
        if (own is { Status: LinkStatus.Seeding }) site = site.With(MarkKind.Fill, AllBuckets, new SiteMark(own.Id));
        foreach (var (bucket, scope) in links.Scopes)
        {
            if (!links.Holds(self, bucket)
                || (own is not null && IsAwaited(links, site, self, bucket) && !links.Holds(own.Source, bucket)))
                site = site.With(MarkKind.Fill, bucket, MarkOf(scope, self));
        }
        return state.With(site);
    }

    /// <summary>The peers that must prove again: they may have got records from a source that is gone.</summary>
    public static IEnumerable<string> Substitutes(ClusterState state, string self) =>
        new SiteCompleteness(self, state).Seeding.Where(bucket => SourcesOf(state, self, bucket) is null)
            .SelectMany(bucket => state.Links.PeersOf(self, bucket)).Distinct();

    public static ClusterState Advance(ClusterState state, string self, Func<string, Delivery> from)
    {
        foreach (var bucket in new SiteCompleteness(self, state).Seeding)
        {
            var sources = SourcesOf(state, self, bucket);
            SiteFacts?[] proved =
                [.. sources?.Select(peer => from(peer).Proved)
                    ?? state.Links.PeersOf(self, bucket).Select(peer => from(peer).ProvedAgain)];
            if (proved.Contains(null)) continue;
            var stage = proved.Any(facts => facts!.IsComplete(bucket)) ? MarkStage.Closed : MarkStage.Lost;
            state = bucket != AllBuckets ? state.With(state.Site.With(MarkKind.Fill, bucket, stage))
                : EndAll(state, self, stage, [.. proved.OfType<SiteFacts>()]);
        }
        return state;
    }

    // A source that seeds the whole site may still lack a bucket, or have been the only other site that held it.
    private static ClusterState EndAll(ClusterState state, string self, MarkStage stage, SiteFacts[] proved)
    {
        var (links, site) = (state.Links, state.Site);
        foreach (var (bucket, scope) in links.Scopes)
        {
            if (stage == MarkStage.Closed && IsAwaited(links, site, self, bucket) && site[MarkKind.Fill, bucket] is null
                && (!links.PeersOf(self, bucket).Any() || !proved.Any(facts => facts.IsComplete(bucket))))
                site = site.With(MarkKind.Fill, bucket, MarkOf(scope, self));
        }
        return state.With(site.With(MarkKind.Fill, AllBuckets, stage)).With(links.With(self, LinkStatus.Active));
    }

    // The site is being seeded, and another site may have keys of the bucket.
    private static bool IsAwaited(LinkState links, SiteState site, string self, string bucket) =>
        site[MarkKind.Fill, AllBuckets] is { Stage: MarkStage.Open } all && !all.Names.Contains(bucket)
        && links.Datacenters.Keys.Any(name => name != self && links.Shares(self, name, bucket));

    private static SiteMark MarkOf(Revised<string> scope, string self) =>
        new(scope.Version) { Names = scope.Items.Remove(self) };

    // Null: a site that had the keys is no longer linked.
    private static string[]? SourcesOf(ClusterState state, string self, string bucket)
    {
        var links = state.Links;
        string[] sources = bucket == AllBuckets ? [links.Datacenters[self].Source]
            : [.. state.Site[MarkKind.Fill, bucket]!.Names.Where(links.Datacenters.ContainsKey)];
        return sources.Length > 0 && !sources.Except(links.PeersOf(self, bucket)).Any() ? sources : null;
    }
}
