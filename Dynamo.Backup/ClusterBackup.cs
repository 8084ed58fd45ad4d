using System.Collections.Concurrent;
using Dynamo.Backup.Format;
using Dynamo.Backup.Nodes;
using Dynamo.Backup.Targets;
using Dynamo.Client.Admin;
using Dynamo.Core.Backup;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Backup;

/// <summary>A backup that was written.</summary>
/// <param name="NewParts">Files that the target did not have before.</param>
/// <param name="BytesRead">Bytes of records that came from the nodes' snapshots.</param>
/// <param name="Lost">Nodes that are not in it, with the reason.</param>
/// <param name="Unreadable">Damaged records that were skipped; other replicas may have them.</param>
public sealed record BackupReport(
    string Name, Manifest Backup, int NewParts, long BytesRead, IReadOnlyDictionary<NodeId, string> Lost, int Unreadable)
{
    /// <summary>Lifecycle rules of the target that endanger backups, one sentence each.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}

/// <summary>
/// Backs up a cluster while it serves. Hints are read first, and then all nodes fix what their stores hold: a write that moves from a fallback to its owner meanwhile
/// is met at one of them. What replicas hold equally is read and kept once (docs/decisions/backups.md).
/// </summary>
/// <param name="contact">The node to ask for the members.</param>
/// <param name="timeout">How long to wait for each answer; each question is asked three times.</param>
/// <param name="isPartial">Accepts a backup that may lack acknowledged writes, and marks it so.</param>
public sealed class ClusterBackup(
    DynamoAdmin admin, NodeAddress contact, IBackupTarget target, TimeSpan timeout, bool isPartial, IProgress<BackupProgress>? progress, CancellationToken cancellation)
{
    /// <summary>Reuses parts of the target without reading them back, so a damaged part stays damaged.</summary>
    public bool TrustsParts { get; init; }

    /// <exception cref="BackupException">The target cannot be used, or too many replicas are missing or incomplete.</exception>
    public async Task<BackupReport> RunAsync()
    {
        await using var use = await TargetUse.BeginAsync(target, cancellation);
        var parts = await PartStore.OfAsync(target, TrustsParts, cancellation);
        var cluster = await admin.DirectoryAsync(contact, timeout, cancellation);
        if (cluster.State.Ring.Serving.IsNone)
            throw new BackupException($"no backup was made: node {cluster.Node} has no ring yet");
        var site = await admin.Nodes.SiteAsync(contact, timeout, cancellation);
        if (site.WhySeeding is { } seeding && (site.IsSeeding || !isPartial))
            throw new BackupException($"no backup was made: {seeding}. Wait, or back up another data centre");
        if (site.WhyLost is { } lost && !isPartial) throw new BackupException($"no backup was made: {lost}, or use --partial");
        var isSiteIncomplete = (site.WhySeeding ?? site.WhyLost) is not null;
        var began = TimeProvider.System.GetUtcNow();
        using var stores = new ClusterStores(admin.Nodes, cluster, timeout, cancellation);

        progress?.Report(new BackupProgress("reading hints", 0, 0));
        var hintParts = new HintParts(stores, parts, cancellation);
        var hints = await hintParts.SaveAsync();
        var copies = await TakeSnapshotsAsync(stores);
        var partitions = new PartitionParts(stores, copies, parts, progress, cancellation);
        var saved = await partitions.SaveAsync();
        CheckCoverage(stores);

        var form = hintParts.HasItems || copies.Any(copy => copy.State.HasItems) ? Manifest.ItemsForm : Manifest.CurrentForm;
        var backup = new Manifest(
            form, cluster.ClusterName, began, stores.Ring.PartitionCount, cluster.Defaults,
            cluster.State.Buckets.ToDictionary(b => b.Key, b => b.Value.Options),
            [.. copies.Where(c => !stores.IsLost(c.Node)).Select(c => new ManifestNode(c.Node.Name, $"{c.State.Store}"))],
            [.. stores.Lost.Keys.Order().Select(n => n.Name)],
            MayLackWrites: isSiteIncomplete || stores.Coverage.Uncovered.Any(),
            [.. hints.Concat(saved).OrderBy(p => p.Partition).ThenBy(p => p.Hash, StringComparer.Ordinal)])
        {
            BucketDatacenters = BucketScopes.Of(site.Links),
            AllowStale = [.. cluster.State.StaleBuckets()],
            FeedRetentionsMs = cluster.State.Feeds().ToDictionary(entry => entry.Bucket, entry => entry.Feed.RetentionMs),
        };
        var catalog = new BackupCatalog(target);
        var name = await catalog.WriteAsync(backup, cancellation);
        return new BackupReport(name, backup, parts.Written, partitions.BytesRead, stores.Lost, copies.Sum(c => c.State.Unreadable))
        {
            Warnings = [.. LifecycleWarnings.Of(catalog.Expires, parts.Archived, await target.ArchiveRulesAsync(cancellation))],
        };
    }

    private async Task<IReadOnlyList<StoreCopy>> TakeSnapshotsAsync(ClusterStores stores)
    {
        await stores.AskAllAsync(store => store.TakeSnapshotAsync(stores.Ring.PartitionCount, stores.Cluster.State.Level));
        CheckCoverage(stores);
        // What a node has handed over to a newcomer by now is with that one only.
        var now = await new ClusterTracker(admin.Nodes, contact, stores.Cluster, "Run the backup again", timeout, cancellation)
            .RefreshAsync();
        if (Coverage.Holders(now.State).Except(Coverage.Holders(stores.Cluster.State)).ToArray() is [var newcomer, ..])
            throw new BackupException($"node {newcomer} joined as the backup started: run it again");
        var shares = new ConcurrentDictionary<NodeId, double>();
        var copies = await stores.AskAllAsync(store => stores.CopyOfAsync(store, share =>
        {
            shares[store.Node] = share;
            progress?.Report(new BackupProgress("waiting for the nodes' snapshots", shares.Values.Min(), 0));
        }));
        CheckCoverage(stores);
        return copies;
    }

    private void CheckCoverage(ClusterStores stores)
    {
        var coverage = stores.Coverage;
        if (isPartial || coverage.Uncovered.ToArray() is not { Length: > 0 } uncovered) return;
        var causes = stores.Lost.OrderBy(l => l.Key).Select(l => $"{l.Key} is missing ({l.Value})")
            .Concat(uncovered.SelectMany(coverage.Incomplete).Distinct().Order().Select(n => $"{n} is damaged or refilling"))
            .Concat(coverage.NodesWithLosses.Order().Select(
                n => $"{n} has lost data (restore it, then run 'dynamo admin accept-losses')"))
            .DefaultIfEmpty("their owners changed");
        var single = coverage.MinCopies == 1 ? " With W = 1 or during a change of N, every replica is needed." : "";
        throw new BackupException(
            $"no backup was made: {uncovered.Length} partitions may lack acknowledged writes, because "
            + $"{string.Join(", ", causes)}.{single} See 'dynamo admin status', or accept that with --partial");
    }
}
