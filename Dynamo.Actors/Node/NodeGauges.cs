using System.Diagnostics.Metrics;
using Dynamo.Actors.Links;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Backup;
using Dynamo.Core.Feeds;
using Dynamo.Core.Gossip;
using Dynamo.Core.Links;
using Dynamo.Core.Replicas;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Actors.Node;

/// <summary>The node's state as metrics, which cost nothing until a monitor reads them. All are in docs/reference/metrics.md.</summary>
internal sealed class NodeGauges : IDisposable
{
    private readonly Meter _meter = new(NodeMetrics.MeterName, ProductVersion.Text);
    private volatile Reading? _now;

    public NodeGauges(IStorageEngine engine, RequestMeter requests, InFlightBudget memory)
    {
        Show("dynamo.store.keys", "{key}", "Keys in the node's store, including tombstones.", () => engine.Figures.Keys);
        Show("dynamo.store.size", "By", "Bytes of keys and records in the node's store.", () => engine.Figures.Bytes);
        Show("dynamo.store.refusing", "{store}",
            "1 while the store rejects writes, or its running commit has outlasted dynamo.request.timeout.",
            now => now.Status.StoreFailure.Length > 0 || now.Status.Conditions.HasFlag(NodeConditions.HasHungDisk) ? 1 : 0);
        Show("dynamo.store.tombstones", "{key}", "Deleted keys that wait to be reaped.", () => engine.Tombstones);
        Show("dynamo.store.disk_used", "By", "Size of the store's files.", () => engine.Disk.UsedBytes);
        Show("dynamo.store.disk_free", "By", "Free space on the store's disk.", () => engine.Disk.FreeBytes);
        Show("dynamo.store.disk_reserve", "By", "Free space below which new values are refused.", () => engine.Space.ReserveBytes);
        Show("dynamo.store.disk_slow", "{store}", "1 while commits take over a second.", () => engine.Disk.IsSlow ? 1 : 0);
        _meter.CreateObservableCounter(
            "dynamo.store.io_errors", () => engine.Disk.IoErrors, "{error}", "Reads, commits and compactions that the disk failed.");
        Show("dynamo.store.compaction_debt", "By", "Bytes left to compact.", () => engine.Disk.CompactionDebtBytes);
        Show("dynamo.store.garbage", "By",
            "An upper estimate of the overwritten and deleted large records that are still on disk.",
            () => engine.Disk.GarbageBytes);
        _meter.CreateObservableCounter(
            "dynamo.store.cache_hits", () => engine.Disk.CacheHits, "{read}", "Reads of records that the record cache served.");
        _meter.CreateObservableCounter(
            "dynamo.store.cache_misses", () => engine.Disk.CacheMisses, "{read}",
            "Reads of records that missed the record cache.");
        Show("dynamo.store.stalled", "{store}", "1 while writes wait for compaction.", () => engine.Disk.IsStalled ? 1 : 0);
        Show("dynamo.hints.held", "{hint}", "Hints stored for other nodes.", () => engine.Figures.Hints);
        Show("dynamo.hints.size", "By",
            "Size of the stored hints, which dynamo.hints.max-bytes caps.", () => engine.Figures.HintBytes);
        _meter.CreateObservableGauge(
            "dynamo.hints.owed", () => engine.HintCounts().Select(h => Of("owner", h.Owner, h.Hints)), "{hint}",
            "Hints stored for one other node. Labels: owner.");
        Show("dynamo.coordinator.in_flight", "{request}", "Requests being coordinated.", () => requests.Load.InFlight);
        Show("dynamo.coordinator.in_flight_limit", "{request}", "Adaptive concurrency limit; below dynamo.limits.in-flight under overload.", () => requests.Load.Limit);
        _meter.CreateObservableGauge(
            "dynamo.coordinator.queue", () => requests.Load.Queues.Select(q => Of("replica", q.Key, q.Value)), "{item}",
            "Reads and writes that are queued or in flight to a replica. Labels: replica.");
        Show("dynamo.memory.in_flight", "By", "Memory held for clients' requests and responses.", () => memory.Used);
        Show("dynamo.memory.in_flight_limit", "By",
            "The limit of the memory for clients' requests and responses. Large requests wait from half of it.",
            () => memory.Limit);
        _meter.CreateObservableCounter("dynamo.memory.refusals", () => memory.Refused, "{refusal}",
            "Times that a request got no memory, and failed as overloaded or read its key again.");
        _meter.CreateObservableCounter("dynamo.memory.evictions", () => memory.Evicted, "{transfer}",
            "Slow transfers that were ended to free memory.");
        _meter.CreateObservableGauge(
            "dynamo.feed.retained", () => engine.Feeds.All.Select(feed => OfBucket(feed.Key, feed.Value.Tombstones)), "{key}",
            "Deleted and expired keys that this node keeps for a feed. Labels: bucket.");
        _meter.CreateObservableGauge(
            "dynamo.feed.indexing", () => engine.Feeds.All.Select(feed => OfBucket(feed.Key, feed.Value.IsBuilt ? 0 : 1)),
            "{index}", "1 while the node adds a bucket's existing keys to its feed. Labels: bucket.");
        _meter.CreateObservableGauge(
            "dynamo.feed.retention",
            () => _now?.View.State.Feeds().Select(entry => OfBucket(entry.Bucket, entry.Feed.RetentionMs / 1000)) ?? [],
            "s", "The retention of a bucket's feed. Labels: bucket.");
        _meter.CreateObservableGauge(
            "dynamo.backup.age", () => AgeOf(BackupAge.OfBackups), "s",
            "Time since the cluster's last complete backup began; absent without one.");
        _meter.CreateObservableGauge(
            "dynamo.point.age", () => AgeOf(BackupAge.OfPoints), "s",
            "Time since the last announced point began; absent without one. A follower announces one a minute.");
        Show("dynamo.background.share", "1", "Background work throttle, from 0.125 to 1 (full speed).", now => now.Status.BackgroundShare);
        Show("dynamo.clock.lead", "s", "Wall clock offset from the cluster median; negative if behind.", now => now.Status.ClockLeadMs / 1000.0);
        Show("dynamo.members", "{node}", "Current cluster members.", now => now.View.State.Members.Keys.Count(n => !now.View.State.IsGone(n)));
        Show("dynamo.members.unreachable", "{node}", "Members that this node considers down.", now => now.Status.Unreachable.Length);
        Show("dynamo.ring.epoch", "{epoch}",
            "Epoch of the node's ring, which should match on all nodes; 0: none yet.", now => now.Status.RingEpoch);
        Show("dynamo.transfers.waiting", "{partition}", "Partitions that a ring change still moves here. Refills do not count.",
            now => Placement.IncomingPartitions(now.View).Count());
        Show("dynamo.partitions.refilling", "{partition}", "Owned partitions in which the store may lack writes, and counts in no read.",
            now => now.Copies.Refilling.Count());
        Show("dynamo.partitions.lost", "{partition}", "Partitions that had no complete replica left, until the loss is accepted.",
            now => now.Copies.Losses.Count);
        Show("dynamo.loss.possible", "{condition}",
            "1 from the replacement of several stores at once until the loss is accepted.",
            now => PossibleLoss.Stands(now.View.State) ? 1 : 0);
        _meter.CreateObservableGauge(
            "dynamo.datacenter.incomplete", OfSite, "{condition}",
            "1 while the data centre is seeding a bucket, has lost the source of one, was given-up, or is held as a copy. "
            + "Labels: condition.");
        ShowLinks("dynamo.link.lag", "s", "Age of the recovery point. Labels: datacenter.", (_, lag) => lag.TotalSeconds);
        ShowLinks("dynamo.link.up", "{link}", "1 while the node can send to the data centre. Labels: datacenter.", (link, _) =>
            link.Failure == "" ? 1 : 0);
        ShowLinks("dynamo.link.backlog", "By", "Journal that the data centre has not confirmed. Labels: datacenter.", (link, _) =>
            link.BacklogBytes);
        _meter.CreateObservableCounter(
            "dynamo.link.io", () => OfLinks((link, _) => link.WireBytes), "By",
            "Compressed traffic with a data centre. Labels: datacenter.");
    }

    public LinksMeasured Links { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = new([], []);

    /// <summary>Takes over the node's state; call it now and then.</summary>
    public void Take(NodeStatus status, ClusterView view, Completeness copies) => _now = new Reading(status, view, copies);

    public void Dispose() => _meter.Dispose();

    private static Measurement<long> Of(string tag, Core.Ring.NodeId node, long value) => new(value, new KeyValuePair<string, object?>(tag, node.Name));

    private static Measurement<long> OfBucket(string bucket, long value) =>
        new(value, new KeyValuePair<string, object?>("bucket", bucket));

    private void Show(string name, string unit, string description, Func<long> read) => _meter.CreateObservableGauge(name, read, unit, description);

    private void Show(string name, string unit, string description, Func<Reading, double> read) =>
        _meter.CreateObservableGauge(name, () => _now is { } now ? [new Measurement<double>(read(now))] : Array.Empty<Measurement<double>>(), unit, description);

    private void ShowLinks(string name, string unit, string description, Func<LinkProgress, TimeSpan, double> read) =>
        _meter.CreateObservableGauge(name, () => OfLinks(read), unit, description);

    private IEnumerable<Measurement<double>> OfLinks(Func<LinkProgress, TimeSpan, double> read) => Links.Links.Select(link =>
        new Measurement<double>(read(link.Of, link.Lag), new KeyValuePair<string, object?>("datacenter", link.Of.Peer)));

    private IEnumerable<Measurement<long>> AgeOf(BackupAge last) =>
        _now is { } now && last.In(now.View.State, TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds()) is { } ageMs
            ? [new(ageMs / 1000)] : [];

    private IEnumerable<Measurement<int>> OfSite()
    {
        if (Links.Site is not { } site) return [];
        (string Name, bool Holds)[] conditions =
        [
            ("seeding", !site.Seeding.IsEmpty), ("lost", !site.Lost.IsEmpty), ("given-up", site.IsGivenUp), ("held", site.IsHeld),
        ];
        return conditions.Select(c =>
            new Measurement<int>(c.Holds ? 1 : 0, new KeyValuePair<string, object?>("condition", c.Name)));
    }

    private sealed record Reading(NodeStatus Status, ClusterView View, Completeness Copies);
}
