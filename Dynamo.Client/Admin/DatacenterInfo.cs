using Dynamo.Core.Gossip;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>A data centre and its links, by the reports of its nodes.</summary>
public sealed class DatacenterInfo
{
    internal DatacenterInfo(string name, IReadOnlyList<(LinkReport Of, ClockShift Shift)> reports, TimeSpan now)
    {
        var state = reports.Aggregate(LinkState.Empty, (all, report) => all.Merge(report.Of.State));
        Site = new(name, state, reports.Aggregate(SiteState.Empty, (all, report) => all.Merge(report.Of.Site)));
        SiteCompleteness[] views =
            [Site, .. reports.Select(report => new SiteCompleteness(name, report.Of.State, report.Of.Site))];
        (Name, At, IsSeeding) = (name, now, views.Any(view => view.IsSeeding));
        (SeedingBuckets, LostBuckets) = (Named(views.SelectMany(view => view.Seeding)), Named(Site.Lost));
        Links = [.. state.PeersOf(name).Select(peer => new LinkInfo(peer, state.IsSeeding(peer), now,
        [
            .. from report in reports
               from link in report.Of.Links
               where link.Peer == peer && link.Generation == state.GenerationOf(name, peer)
               select (link, report.Shift),
        ]))];
        Buckets = state.SitesByBucket();

        static string[] Named(IEnumerable<string> buckets) =>
            [.. buckets.Distinct().Select(bucket => bucket == SiteCompleteness.AllBuckets ? "*" : bucket)];
    }

    /// <summary>The cluster's name.</summary>
    public string Name { get; }

    /// <summary>It was linked while empty, and refuses reads until it is complete.</summary>
    public bool IsSeeding { get; }

    /// <summary>
    /// The buckets whose reads are refused until their keys have arrived. "*" stands for all that it lacked.
    /// </summary>
    public IReadOnlyList<string> SeedingBuckets { get; }

    /// <summary>The buckets whose source was lost during their seeding, until the loss is accepted. "*" as above.</summary>
    public IReadOnlyList<string> LostBuckets { get; }

    /// <summary>The other data centres have unlinked this one by force, so its writes reach none of them.</summary>
    public bool IsGivenUp => Site.IsGivenUp;

    /// <summary>It was started from copies, and sends nothing until it is merged or seeded again.</summary>
    public bool IsHeld => Site.IsHeld;

    /// <summary>The other data centres, by name.</summary>
    public IReadOnlyList<LinkInfo> Links { get; }

    /// <summary>The buckets that stay in chosen data centres, with the names of these.</summary>
    public IReadOnlyDictionary<string, IReadOnlyList<string>> Buckets { get; }

    internal SiteCompleteness Site { get; }

    /// <summary>The time from which the lags count, on the administrator's monotonic clock.</summary>
    internal TimeSpan At { get; }

    internal string? WhyIncomplete => Site.WhyLost ?? Site.WhySeeding;

    /// <summary>The other data centres that get the bucket's writes and deletes.</summary>
    internal string[] PeersOf(string bucket) => [.. Site.Links.PeersOf(Name, bucket)];

    internal IEnumerable<string> ScopeWarnings(string bucket) => Linking.ScopeWarnings(Site.Links, Name, bucket);

    /// <summary>Names the data centres whose keys get the patch's TTL or conflict mode.</summary>
    /// <returns>Null: these options affect no other data centre.</returns>
    internal string? SharedOptionsNotice(BucketPatch patch)
    {
        var shared = BucketOption.Fields.Where(option => option.Type is OptionType.Ttl or OptionType.Conflicts);
        string[] flags = [.. shared.Where(option => patch[option] is not null).Select(option => $"--{option.Name}")];
        var linked = Site.Links.PeersOf(Name).Append(Name).Order(StringComparer.Ordinal);
        string[] holders = [.. linked.Where(site => Site.Links.Holds(site, patch.Bucket))];
        if (flags.Length == 0 || holders.All(site => site == Name)) return null;
        return $"linked data centres share {string.Join(" and ", flags)}, so this change applies to the bucket "
            + $"{patch.Bucket} in {string.Join(", ", holders)}";
    }
}

/// <summary>The link to another data centre.</summary>
public sealed class LinkInfo
{
    internal LinkInfo(string name, bool isSeeding, TimeSpan now, (LinkProgress Of, ClockShift Shift)[] nodes)
    {
        var (sent, received) = (Latest(link => link.Sent), Latest(link => link.Received));
        (Name, IsSeeding, Lag, ReceivedLag) = (name, isSeeding, now - sent?.At, now - received?.At);
        RecoveryPoint = TimeOf(sent?.WallMs ?? nodes.Max(node => (long?)node.Of.SavedSentMs));
        ReceivedUpTo = TimeOf(received?.WallMs ?? nodes.Max(node => (long?)node.Of.SavedReceivedMs));
        Failure = nodes.Select(node => node.Of.Failure).FirstOrDefault(failure => failure != "");
        IsComparing = nodes.Any(node => node.Of.NeedsProofAfter is not null);
        Phase = nodes.Min(node => node.Of.Phase)
            ?? (Failure is not null ? LinkPhase.Down : isSeeding ? LinkPhase.Seeding
                : IsComparing ? LinkPhase.Comparing : LinkPhase.Up);
        WaitsFor = nodes.Select(node => node.Of.Obstacle).FirstOrDefault(obstacle => obstacle != "");
        IsHeld = nodes.Any(node => node.Of.IsPeerHeld);
        (BacklogBytes, WireBytes) = (nodes.Sum(node => node.Of.BacklogBytes), nodes.Sum(node => node.Of.WireBytes));

        RecoveryPoint? Latest(Func<LinkProgress, RecoveryPoint?> of) => nodes.Aggregate(
            default(RecoveryPoint?), (known, node) => Core.Links.RecoveryPoint.Later(known, of(node.Of), node.Shift));

        static DateTimeOffset? TimeOf(long? ms) => ms > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(ms.Value) : null;
    }

    /// <summary>The other cluster's name.</summary>
    public string Name { get; }

    /// <inheritdoc cref="DatacenterInfo.IsSeeding"/>
    public bool IsSeeding { get; }

    /// <summary>One of down, disagreeing, drifted, held, seeding, comparing and up (docs/operate/datacenters.md).</summary>
    public string State => $"{Phase}".ToLowerInvariant();

    /// <summary>What a recovery point of either direction waits for, such as a node; null: nothing in particular.</summary>
    public string? WaitsFor { get; }

    /// <summary>Why a node cannot send; null: all that responded can.</summary>
    public string? Failure { get; }

    /// <summary>The recovery point waits for a comparison of hash trees.</summary>
    public bool IsComparing { get; }

    /// <summary>Every write that was acknowledged here before this time is there; null: not known yet.</summary>
    public DateTimeOffset? RecoveryPoint { get; }

    /// <summary>The age of <see cref="RecoveryPoint"/>. No wall clock affects it.</summary>
    public TimeSpan? Lag { get; }

    /// <summary>
    /// Every write that was acknowledged there before this time is here. Known also after that site is lost.
    /// </summary>
    public DateTimeOffset? ReceivedUpTo { get; }

    /// <summary>The age of <see cref="ReceivedUpTo"/>; null if all nodes have restarted since.</summary>
    public TimeSpan? ReceivedLag { get; }

    /// <summary>Bytes of the nodes' journals that wait to be sent. Journals hold keys, not values.</summary>
    public long BacklogBytes { get; }

    /// <summary>Compressed bytes of the running nodes' requests, and of their responses.</summary>
    public long WireBytes { get; }

    internal LinkPhase Phase { get; }

    /// <inheritdoc cref="DatacenterInfo.IsHeld"/>
    internal bool IsHeld { get; }
}
