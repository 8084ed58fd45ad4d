using System.Runtime.CompilerServices;
using Dynamo.Backup.Format;
using Dynamo.Backup.Nodes;
using Dynamo.Backup.Targets;
using Dynamo.Client.Admin;
using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Backup;

/// <summary>A backup that was restored.</summary>
/// <param name="Behind">Nodes that have not stored all that they should; anti-entropy brings them the rest.</param>
public sealed record RestoreReport(string Name, Manifest Backup, long Records, IReadOnlyCollection<NodeId> Behind);

/// <summary>
/// Restores a backup into a running cluster of any shape. Every record is merged in by the rules of versions, under the dots that it had, so a second restore changes
/// nothing, and one that was stopped is simply begun again.
/// </summary>
/// <param name="contact">The node to ask for the members.</param>
/// <param name="timeout">How long to wait for each answer.</param>
/// <param name="merges">Accepts a cluster that has data. It has forgotten deletes, but for the latest, and a backup from before them brings the keys back.</param>
public sealed class ClusterRestore(
    DynamoAdmin admin, NodeAddress contact, IBackupTarget target, TimeSpan timeout, bool merges, IProgress<BackupProgress>? progress, CancellationToken cancellation)
{
    private const int BatchBytes = 512 << 10;
    private const int BatchesAtOnce = 4;
    private long _records;

    /// <param name="name">The backup's name.</param>
    /// <exception cref="BackupException">The backup is damaged, or the cluster cannot take it. Unless some of its nodes stopped storing, nothing was written.</exception>
    public async Task<RestoreReport> RunAsync(string name)
    {
        await using var use = await MarkAsync();
        var catalog = new BackupCatalog(target);
        var backup = await catalog.ReadAsync(name, cancellation);
        await CheckClusterAsync(backup);
        if (await catalog.CheckAsync(backup, progress, cancellation) is [var (part, reason), ..] bad)
            throw new BackupException($"the backup {name} is damaged, and nothing was restored: the part {part.Hash} of partition {part.Partition}: {reason}{(bad.Count > 1 ? $"; and {bad.Count - 1} more" : "")}");
        await SetBucketsAsync(backup);

        var cluster = await admin.DirectoryAsync(contact, timeout, cancellation);
        var replicas = new ReplicaWriter(admin.Nodes, cluster, timeout, cancellation);
        var limits = new ParallelOptions { MaxDegreeOfParallelism = BatchesAtOnce, CancellationToken = cancellation };
        await Parallel.ForEachAsync(BatchesAsync(backup, cluster), limits, async (batch, _) => await replicas.WriteAsync(batch));
        return new RestoreReport(name, backup, _records, replicas.Behind);
    }

    // A target that can only be read can be restored from.
    private async Task<TargetUse?> MarkAsync()
    {
        try
        {
            return await TargetUse.BeginAsync(target, cancellation);
        }
        catch (BackupException)
        {
            return null;
        }
    }

    private async Task CheckClusterAsync(Manifest backup)
    {
        var cluster = await admin.DirectoryAsync(contact, timeout, cancellation);
        if (cluster.State.Ring.Serving.IsNone) throw new BackupException($"the cluster {cluster.ClusterName} has no ring yet: wait until its founders have met");
        foreach (var (bucket, wanted) in backup.Buckets.Append(KeyValuePair.Create("", backup.Defaults)))
        {
            var found = bucket.Length == 0 ? cluster.Defaults : cluster.State.Buckets.GetValueOrDefault(bucket)?.Options;
            if (found is null || found.Conflicts == wanted.Conflicts) continue;
            var where = bucket.Length == 0 ? "by default (dynamo.bucket.conflicts)" : $"in the bucket {bucket}";
            throw new BackupException($"conflicts = {ConflictWords.Of(wanted.Conflicts)} in the backup and {ConflictWords.Of(found.Conflicts)} in this cluster, {where}: make them match first, or siblings would be lost");
        }
        var (_, statuses) = await admin.Nodes.StatusesAsync(cluster, timeout, cancellation);
        var keys = statuses.Max(s => s?.Keys ?? 0);
        if (keys > 0 && !merges)
            throw new BackupException($"the cluster {cluster.ClusterName} has data ({keys} keys on one node): use --merge to resume a restore or merge into it; keys deleted since the backup may reappear");
    }

    // A bucket that the cluster has options for keeps them.
    private async Task SetBucketsAsync(Manifest backup)
    {
        var cluster = await admin.ClusterAsync(contact, timeout, cancellation);
        foreach (var (bucket, options) in backup.Buckets)
            if (cluster.Bucket(bucket).Version == 0) await admin.SetBucketAsync(contact, bucket, options, timeout, cancellation);
    }

    private async IAsyncEnumerable<IReadOnlyList<BackupItem>> BatchesAsync(
        Manifest backup, ClusterDirectory cluster, [EnumeratorCancellation] CancellationToken stop = default)
    {
        var (batch, room, done) = (new List<BackupItem>(), new ByteBudget(BatchBytes), 0L);
        foreach (var partition in backup.Parts.GroupBy(p => p.Partition))
        {
            // All that is known of a key goes out together: a tombstone must not be restored, and reaped, long before the value that it deletes.
            var copies = partition.DistinctBy(p => p.Hash).Select(p => ItemsAsync(p, stop)).ToArray();
            await foreach (var (key, whole) in ReplicaMerge.Of(copies, k => cluster.State.ModeOf(k, cluster.Defaults)).WithCancellation(stop))
            {
                _records++;
                foreach (var set in SetSlices.Of(whole, BackupItem.SliceBytes))
                {
                    if (!room.TryTake(set.Bytes + key.Encoded.Length))
                    {
                        yield return batch;
                        (batch, room) = ([], new ByteBudget(BatchBytes));
                        room.TryTake(set.Bytes + key.Encoded.Length);
                    }
                    batch.Add(new BackupItem(key, set));
                }
            }
            done += partition.Sum(p => p.Bytes);
            progress?.Report(new BackupProgress("restoring", (double)done / backup.Bytes, done));
        }
        if (batch.Count > 0) yield return batch;
    }

    private async IAsyncEnumerable<BackupItem> ItemsAsync(ManifestPart part, [EnumeratorCancellation] CancellationToken stop)
    {
        await using var file = await target.OpenAsync(BackupCatalog.Parts, part.Hash, stop);
        await foreach (var item in PartReader.ItemsAsync(file, stop)) yield return item;
    }
}
