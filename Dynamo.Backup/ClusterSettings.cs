using Dynamo.Backup.Format;
using Dynamo.Client.Admin;
using Dynamo.Core.Access;
using Dynamo.Core.Indexes;
using Dynamo.Core.Links;
using Dynamo.Core.Replicas;
using Dynamo.Protocol;

namespace Dynamo.Backup;

/// <summary>What a backup or a point stores beside the records.</summary>
internal sealed record ClusterSettings(ClusterDirectory Cluster, SiteCompleteness Site)
{
    /// <summary>The cluster's former names and linked sites.</summary>
    public string[] OtherSites =>
    [
        .. Site.Links.Datacenters.Keys.Union(FormerNames.Of(Cluster.State)).Except([Cluster.ClusterName]).Order(StringComparer.Ordinal),
    ];

    /// <summary>Why the data centre as a whole lacks writes; null: it does not.</summary>
    public string? WhyIncomplete => Site.WhySeeding ?? Site.WhyLost;

    /// <summary>A manifest without nodes or parts.</summary>
    public Manifest ToManifest(int form, DateTimeOffset taken) => new Manifest(
        form, Cluster.ClusterName, taken, Cluster.State.Ring.Serving.PartitionCount, Cluster.Defaults,
        Cluster.State.Buckets.ToDictionary(b => b.Key, b => b.Value.Options), Nodes: [], Missing: [], MayLackWrites: false, Parts: [])
    {
        Founding = Cluster.State.Header.FoundingId,
        Grants = GrantEntries.All(Cluster.State.Entries).ToArray() is [_, ..] grants ? grants : null,
        DeniesByDefault = GrantEntries.DeniesByDefault(Cluster.State.Entries),
        OtherIndexSites = OtherSites is [] ? null : OtherSites,
        FollowsPossibleLoss = PossibleLoss.IsSuspected(Cluster.State, Cluster.Defaults),
        Indexes = [.. IndexGeneration.DeclaredIn(Cluster.State).Select(of => new SavedIndex(of.Bucket, of.Name, of.Register.Value))],
    }.WithSettingsOf(Cluster.State, Site.Links);
}
