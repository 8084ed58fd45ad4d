using System.Collections.Immutable;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Calls;

/// <summary>A client's knowledge of one data centre. Name and links are the last that it reported.</summary>
/// <param name="Name">Null: no node has ever responded.</param>
internal sealed record SiteView(string? Name, LinkState Links, SiteHealth Health)
{
    /// <summary>Healthy for long enough that the client may return.</summary>
    public bool IsSettled { get; init; }

    /// <summary>When the view was made, on the client's monotonic clock.</summary>
    public TimeSpan At { get; init; }

    /// <summary>For each linked site: this one has all its writes from before that time on the client's clock.</summary>
    public ImmutableDictionary<string, TimeSpan> Received { get; init; } = ImmutableDictionary<string, TimeSpan>.Empty;

    /// <summary>When the client's last write here ended that no other site has confirmed; null: there was none.</summary>
    public TimeSpan? LastWrite { get; init; }

    public Datacenter? EntryOf(SiteView site) => site.Name is null ? null : Links.Datacenters.GetValueOrDefault(site.Name);

    public bool HasWritesOf(SiteView site, TimeSpan before) =>
        site.Name is not null && Received.TryGetValue(site.Name, out var point) && point >= before;
}

/// <summary>The site that gets a client's requests, as an index into its sites.</summary>
internal sealed record SiteRoute(int Site)
{
    /// <summary>
    /// A failback in progress. A recovery point never overtakes a steady writer, so from its start each write also waits
    /// until the target has it. The target is complete once its recovery point passes the start.
    /// </summary>
    public (int To, TimeSpan Since)? Failback { get; init; }

    /// <summary>After an abandoned failback, no other starts before this time.</summary>
    public TimeSpan? RetryAt { get; init; }
}

/// <summary>Chooses the data centre for a client's requests.</summary>
internal static class Failover
{
    /// <summary>A failback starts only when the target's recovery point is younger than this.</summary>
    public static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(10);

    /// <summary>Bounds the share of the time in which a slow link delays writes.</summary>
    public static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Leaves a site at once for a healthier one, even if that lags. Leaves a healthy site only for a preferred one that has
    /// caught up. Never chooses a site without the data: an unreachable one is still better than false answers.
    /// </summary>
    /// <param name="sites">In order of preference; the client's own is the first.</param>
    /// <param name="route">The last result; null: the client is starting.</param>
    public static SiteRoute Choose(IReadOnlyList<SiteView> sites, SiteRoute? route, TimeSpan now)
    {
        var ranked = WithData(sites).OrderBy(site => sites[site].Health).ToArray();
        if (route is null || !ranked.Contains(route.Site)) return new(ranked.FirstOrDefault());
        var current = sites[route.Site];
        if (sites[ranked[0]].Health < current.Health)
            return new(ranked.Where(site => sites[site].Health == sites[ranked[0]].Health).FirstOrDefault(IsClose, ranked[0]));

        if (route.Failback is var (to, since))
        {
            if (!ranked.Contains(to) || !MayReturnTo(to) || current.LastWrite > since)
                return new(route.Site) { RetryAt = now + RetryPause };
            return sites[to].HasWritesOf(current, since) ? new(to) : route;
        }
        var target = ranked.Where(site => site < route.Site).FirstOrDefault(MayReturnTo, -1);
        return target < 0 || now < route.RetryAt ? route : new(route.Site) { Failback = (target, now) };

        bool IsClose(int site) => sites[site].HasWritesOf(current, sites[site].At - MaxLag);

        // Writes in a third site that has failed may never arrive.
        bool MayReturnTo(int site) => sites[site].IsSettled && IsClose(site) && ranked.All(third =>
            third == site || third == route.Site || sites[third] is not { Health: SiteHealth.Healthy, LastWrite: { } write }
            || sites[site].HasWritesOf(sites[third], write));
    }

    /// <summary>Whether another site has an active link to this very cluster, and not to an earlier one of its name.</summary>
    /// <param name="name">The cluster's.</param>
    /// <param name="links">As the cluster reports them.</param>
    /// <param name="others">The client's other sites.</param>
    public static bool IsListedAsActive(string name, LinkState links, IEnumerable<SiteView> others) =>
        links.Datacenters.TryGetValue(name, out var own) && others.Any(other =>
            other.Links.Datacenters.GetValueOrDefault(name) is { Status: LinkStatus.Active } listed && listed.Id == own.Id);

    private static IEnumerable<int> WithData(IReadOnlyList<SiteView> sites)
    {
        var family = sites.Index()
            .Where(site => site.Index == 0 || sites[0].Name is null || site.Item.EntryOf(sites[0]) is not null).ToArray();
        return family.Where(site => HasData(site.Item, isOwn: site.Index == 0)).Select(site => site.Index);

        // A cluster without links that another site lists has been rebuilt.
        bool HasData(SiteView site, bool isOwn) => site.EntryOf(site) is { } entry
            ? entry.Status == LinkStatus.Active && !family.Any(other => Retires(other.Item.EntryOf(site), entry))
            : isOwn && family.All(other => other.Item.EntryOf(site) is null);
    }

    private static bool Retires(Datacenter? listed, Datacenter own) =>
        listed?.Id > own.Id || (listed?.Id == own.Id && listed.Status == LinkStatus.Unlinked);
}
