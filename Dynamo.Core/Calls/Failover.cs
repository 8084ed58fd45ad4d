using Dynamo.Core.Membership;

namespace Dynamo.Core.Calls;

/// <summary>A client's knowledge of one data centre. Name and links are the last that it reported.</summary>
/// <param name="Name">Null: no node has ever responded.</param>
/// <param name="IsReachable">Enough nodes respond for the default quorums.</param>
internal sealed record SiteView(string? Name, LinkState Links, bool IsReachable)
{
    public Datacenter? EntryOf(SiteView site) => site.Name is null ? null : Links.Datacenters.GetValueOrDefault(site.Name);
}

/// <summary>Chooses the data centre for a client's requests.</summary>
internal static class Failover
{
    /// <summary>The first reachable site that has the data. An unreachable one is still better than false answers.</summary>
    /// <param name="sites">In order of preference; the client's own is the first.</param>
    public static int Choose(IReadOnlyList<SiteView> sites)
    {
        var family = sites.Index()
            .Where(site => site.Index == 0 || sites[0].Name is null || site.Item.EntryOf(sites[0]) is not null).ToArray();
        return family.Where(site => HasData(site.Item, isOwn: site.Index == 0))
            .OrderBy(site => !site.Item.IsReachable).Select(site => site.Index).FirstOrDefault();

        // A cluster without links that another site lists has been rebuilt.
        bool HasData(SiteView site, bool isOwn) => site.EntryOf(site) is { } entry
            ? entry.Status == LinkStatus.Active && !family.Any(other => Retires(other.Item.EntryOf(site), entry))
            : isOwn && family.All(other => other.Item.EntryOf(site) is null);
    }

    private static bool Retires(Datacenter? listed, Datacenter own) =>
        listed?.Id > own.Id || (listed?.Id == own.Id && listed.Status == LinkStatus.Unlinked);
}
