using System.Collections.Immutable;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Links;

/// <summary>
/// Says whether a data centre has the keys of its buckets, as <see cref="Replicas.Completeness"/> does for a node's
/// copies. Reads, readiness, status, metrics, backups and restores ask here, and do not interpret seeding themselves.
/// </summary>
internal readonly record struct SiteCompleteness(string Name, LinkState Links, SiteState Site)
{
    /// <summary>Stands for every bucket without a mark of its own. No bucket has this name.</summary>
    public const string AllBuckets = "";

    public SiteCompleteness(string name, ClusterState state)
        : this(name, state.Links, state.Site)
    {
    }

    /// <summary>The site was linked empty, and no bucket is complete yet.</summary>
    public bool IsSeeding => Links.IsSeeding(Name);

    /// <summary>The other sites have given this one up, and no operator here has acknowledged that.</summary>
    public bool IsGivenUp => Links.Datacenters.GetValueOrDefault(Name) is { IsGivenUp: true };

    /// <summary>The site was started from copies, which may hold keys that its peers have deleted and reaped.</summary>
    public bool IsHeld => Site.IsOpen(MarkKind.Hold, "") && Links.PeersOf(Name).Any();

    /// <summary>The buckets whose keys are still arriving.</summary>
    public ImmutableArray<string> Seeding => IsSeeding ? [AllBuckets] : BucketsAt(MarkStage.Open);

    /// <summary>The buckets whose seeding had no complete source left. They serve, and no backup passes as complete.</summary>
    public ImmutableArray<string> Lost => BucketsAt(MarkStage.Lost);

    /// <summary>Why a load balancer should avoid the whole site; null: it need not.</summary>
    public string? WhyUnready => IsSeeding ? "refuses reads until its data centre is seeded"
        : IsGivenUp ? "belongs to a data centre that was given up" : null;

    /// <summary>Why a backup or a restore would take missing keys for deleted ones; null: no keys are arriving.</summary>
    public string? WhySeeding => Seeding.IsEmpty ? null
        : IsSeeding ? $"{Name} is still being seeded" : $"{Name} is still being seeded with {InWords(Seeding)}";

    public string? WhyLost => Lost.IsEmpty ? null : $"{Name} is incomplete: it lost its source while it was being seeded "
        + $"with {InWords(Lost)}. Restore the missing keys, then run 'dynamo admin accept-losses'";

    /// <returns>Null: this site may hold the bucket.</returns>
    public string? WhyElsewhere(string bucket) => Links.Holds(Name, bucket) ? null
        : $"bucket {bucket} stays in {string.Join(", ", Links.Scopes[bucket].Items)}, and this is {Name}";

    /// <param name="bucket">Empty: the request reads all buckets.</param>
    public bool RefusesReadsOf(string bucket) => IsSeeding || (bucket == AllBuckets ? !Seeding.IsEmpty
        : Site.IsOpen(MarkKind.Fill, bucket)
            || (Site[MarkKind.Fill, AllBuckets] is { Stage: MarkStage.Open } all && !all.Names.Contains(bucket)));

    public IEnumerable<string> Warnings()
    {
        if (IsSeeding) yield return $"{Name} is being seeded, and refuses reads until it is complete";
        else if (WhySeeding is { } seeding) yield return $"{seeding}, and refuses their reads until they are complete";
        if (WhyLost is { } lost) yield return lost;
        if (IsGivenUp)
        {
            yield return $"{Name} was given up by its linked data centres, and its writes reach no other site: restart it "
                + $"empty and link it again, or keep it on its own with 'dynamo admin unlink {Name}'";
        }
        if (IsHeld) yield return WhyHeld(Name);
    }

    public static string WhyHeld(string site) => $"{site} was started from copies, which may hold deleted keys, and sends "
        + "nothing: restart it empty and link it again, or run 'dynamo admin sync --merge' there";

    private static string InWords(ImmutableArray<string> buckets) => buckets.Contains(AllBuckets)
        ? "the buckets that it did not have before the link"
        : $"bucket {string.Join(", ", buckets.Take(5))}{(buckets.Length > 5 ? $" and {buckets.Length - 5} more" : "")}";

    private ImmutableArray<string> BucketsAt(MarkStage stage)
    {
        var (name, links) = (Name, Links);
        return [.. Site.All(MarkKind.Fill, stage).Select(fill => fill.Name).Where(bucket => links.Holds(name, bucket))];
    }
}
