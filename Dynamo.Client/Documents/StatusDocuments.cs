using Dynamo.Client.Admin;

namespace Dynamo.Client.Documents;

/// <summary>The JSON of <c>GET /admin/status</c> and <c>dynamo admin status</c>.</summary>
internal sealed record StatusDocument(
    string Cluster, long Epoch, int Partitions, int Replicas, int Moving, IReadOnlyList<NodeDocument> Nodes,
    IReadOnlyList<ChangeDocument> Staged, bool? Split, bool? PlanWaiting, IReadOnlyList<string> Gone, string FeatureLevel,
    bool? Seeding, IReadOnlyList<LinkDocument>? Links, IReadOnlyList<string>? SeedingBuckets,
    IReadOnlyList<string>? LostBuckets, bool? GivenUp, bool? Held, IReadOnlyList<FeedDocument>? Feeds, long? BackupAgeMs,
    long? PointAgeMs, IReadOnlyList<IndexDocument>? Indexes = null)
{
    public static StatusDocument Of(ClusterStatus status, IEnumerable<MemberInfo>? shown = null)
    {
        var (cluster, ring, here) = (status.Cluster, status.Ring, status.Links);
        return new StatusDocument(
            cluster.Name, ring.Epoch, ring.PartitionCount, ring.Replicas, ring.Moving,
            [.. (shown ?? cluster.Present).Select(member => NodeDocument.Of(member, status))],
            [.. cluster.Staged.Select(ChangeDocument.Of)], cluster.IsSplitStaged ? true : null, cluster.IsPlanWaiting ? true : null,
            [.. status.Gone.Select(member => member.Id.Name)], cluster.FeatureLevel,
            here?.IsSeeding, here?.Links.Select(LinkDocument.Of).ToArray(), here?.SeedingBuckets, here?.LostBuckets,
            here?.IsGivenUp, here?.IsHeld, status.Feeds?.Select(FeedDocument.Of).ToArray(),
            (long?)status.BackupAge?.TotalMilliseconds, (long?)status.PointAge?.TotalMilliseconds,
            status.Indexes.Count == 0 ? null : [.. status.Indexes.Select(index => IndexDocument.Of(index, status.IndexNotes))]);
    }
}

/// <remarks><c>UnseenBy</c>: nodes that believe this one down. <c>Report</c>: what the node says of itself; absent: it does
/// not answer.</remarks>
internal sealed record NodeDocument(
    string Node, string Address, string Status, string Zone, int Weight, string Seen, IReadOnlyList<string> UnseenBy,
    int Partitions, double Share, bool Answers, NodeReport? Report)
{
    public static NodeDocument Of(MemberInfo member, ClusterStatus all) => new(
        member.Id.Name, member.Address.ToString(), member.Status.ToString().ToLowerInvariant(), member.Zone, member.Weight,
        all.Seen(member.Id), [.. all.UnseenBy(member.Id).Select(node => node.Name)], all.Ring.PartitionsOf(member.Id),
        Math.Round(all.Ring.ShareOf(member.Id), 4), all.Statuses[member.Id] is not null,
        all.Statuses[member.Id] is { } status ? NodeReport.Of(status) : null);
}

/// <remarks><c>BackgroundShare</c>: speed of its background work, 0 to 1. <c>StoreFailure</c>: why its store takes no
/// writes; empty: it does. <c>Http</c>: where it serves HTTP, as http://host:port; empty: not for other machines.</remarks>
internal sealed record NodeReport(
    long Keys, long Bytes, long Hints, string Engine, double BackgroundShare, double P99Ms, string Version, long UptimeMs, bool Draining, long ClockLeadMs, bool ClockOff,
    string StoreFailure, int ProcessId, IReadOnlyList<string> Warnings, RequestsDocument Requests, string Http)
{
    public static NodeReport Of(NodeStatus status) => new(
        status.Keys, status.Bytes, status.HintsHeld, status.Engine, status.BackgroundShare, status.ForegroundP99.TotalMilliseconds, status.Version,
        (long)status.Uptime.TotalMilliseconds, status.IsDraining, (long)status.ClockLead.TotalMilliseconds, status.IsClockOff, status.StoreFailure, status.ProcessId, status.Warnings,
        RequestsDocument.Of(status.Requests), status.Http);
}

/// <summary>Requests that the node has coordinated since it started.</summary>
/// <remarks><c>Puts</c>: deletes and updates included. <c>Failed</c>: gets and puts that failed for want of answers, time
/// or a working store.</remarks>
internal sealed record RequestsDocument(long Gets, long Puts, long Failed, IReadOnlyList<LatencyDocument> Latencies)
{
    public static RequestsDocument Of(RequestFigures figures) =>
        new(figures.Gets, figures.Puts, figures.Failed, [.. figures.Latencies.Select(l => new LatencyDocument(l.UpTo.TotalMilliseconds, l.Requests))]);
}

/// <remarks><c>Requests</c>: those that took up to so many milliseconds, and longer than the class before: each class ends
/// at 1.41 times the one before. Empty classes are left out.</remarks>
internal sealed record LatencyDocument(double UpToMs, long Requests);

/// <remarks><c>Change</c>: join, leave, replace or force-remove. <c>By</c>: of replace: the node that takes over.</remarks>
internal sealed record ChangeDocument(string Node, string Change, string? By)
{
    public static ChangeDocument Of(StagedInfo staged) => new(staged.Node.Name, RingChangeWords.Of(staged.Change), staged.By?.Name);
}

/// <remarks><c>RetainedTombstones</c>: summed over the replicas. <c>Indexing</c>: nodes that are still adding the bucket's
/// existing keys. <c>Unreached</c>: nodes that did not respond, and are not counted.</remarks>
internal sealed record FeedDocument(
    string Bucket, long RetentionMs, long RetainedTombstones, IReadOnlyList<string> Indexing,
    IReadOnlyList<string> Unreached)
{
    public static FeedDocument Of(FeedInfo feed) => new(
        feed.Bucket, (long)feed.Retention.TotalMilliseconds, feed.RetainedTombstones,
        [.. feed.Indexing.Select(node => node.Name)], [.. feed.Unreached.Select(node => node.Name)]);
}

/// <summary>The link to another data centre; see <see cref="LinkInfo"/>. The names are those of the CLI's --json.</summary>
internal sealed record LinkDocument(
    string Datacenter, bool Seeding, bool Comparing, string? Failure, DateTime? RecoveryPoint, DateTime? ReceivedUpTo,
    long? LagMs, long BacklogBytes, long WireBytes, string State, string? WaitsFor)
{
    public static LinkDocument Of(LinkInfo link) => new(
        link.Name, link.IsSeeding, link.IsComparing, link.Failure, link.RecoveryPoint?.UtcDateTime,
        link.ReceivedUpTo?.UtcDateTime,
        (long?)link.Lag?.TotalMilliseconds, link.BacklogBytes, link.WireBytes, link.State, link.WaitsFor);
}
