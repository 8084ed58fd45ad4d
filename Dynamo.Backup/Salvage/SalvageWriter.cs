using System.Runtime.CompilerServices;
using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;
using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Backup.Salvage;

/// <param name="Warnings">One sentence each.</param>
internal sealed record SalvageReport(string Name, Manifest Backup, DumpSummary Read, IReadOnlyList<string> Warnings);

/// <summary>
/// Turns a <see cref="StoreDump"/> into a salvage: a backup of one store, which is restored only by name and is never
/// pruned (docs/decisions/backups.md).
/// </summary>
/// <param name="conflicts">The cluster's default conflict mode, which an old store lacks.</param>
internal sealed class SalvageWriter(
    IBackupTarget target, ConflictMode conflicts, IProgress<BackupProgress>? progress, CancellationToken cancellation)
{
    private const int PartitionsWithoutRing = 256;

    private readonly List<string> _warnings = [];

    /// <exception cref="BackupException">The target has a backup already, or cannot be used.</exception>
    /// <exception cref="EndOfStreamException">The dump is cut short. The target then has no salvage.</exception>
    public async Task<SalvageReport> RunAsync(Stream dump)
    {
        var header = DumpHeader.Read(await StoreDump.ReadFrameAsync(dump, cancellation));
        var catalog = new BackupCatalog(target);
        if (await catalog.NamesWithDoubtsAsync(cancellation) is [.., var newest])
            throw new BackupException($"a salvage needs an empty target, and this one has the backup {newest}");
        await using var use = await TargetUse.BeginAsync(target, cancellation, progress);
        var began = TimeProvider.System.GetUtcNow();
        var saved = Decode(header.State, StateCodec.ReadState, "cluster state");
        if (header.State.IsEmpty) WarnOfLack("cluster state", "the store has none that can be read");
        var state = saved ?? ClusterState.Empty;
        var links = Decode(header.Links, LinkStateCodec.Read, "lists of data centres") ?? LinkState.Empty;
        var partitions = state.Ring.To.IsNone ? PartitionsWithoutRing : state.Ring.To.PartitionCount;
        var records = RecordsAsync(dump, header.Records, IndexBucket.AllOf(links, header.Cluster), cancellation);
        var parts = await SaveAsync(records, partitions);
        var summary = DumpSummary.Read(await StoreDump.ReadFrameAsync(dump, cancellation));

        var backup = new Manifest(
            Manifest.DeltasForm, header.Cluster, began, partitions, BucketOptions.Default with { Conflicts = conflicts },
            state.Buckets.ToDictionary(bucket => bucket.Key, bucket => bucket.Value.Options),
            [new ManifestNode(header.Node, $"{header.Store}")], Missing: [], MayLackWrites: true,
            [.. parts.OrderBy(part => part.Partition)])
        {
            IsSalvage = true,
            SalvagedFounding = saved?.Header.FoundingId,
            // In doubt and of no cluster's founding, so that neither a restore nor pruning takes it for a backup.
            Doubts = [new($"any record, as it is a salvage of node {header.Node}", [], [.. Enumerable.Range(0, partitions)])],
            Founding = Random.Shared.NextInt64(1, long.MaxValue),
        }.WithSettingsOf(state, links);
        var name = await catalog.WriteAsync(backup, cancellation);
        _warnings.AddRange(summary.Reasons.Select(reason => $"skipped: {reason}"));
        _warnings.Add("a restore of this salvage may bring back keys that were deleted since the node stopped or fell behind");
        return new SalvageReport(name, backup, summary, _warnings);
    }

    private T? Decode<T>(ReadOnlyMemory<byte> saved, ItemReader<T> read, string subject)
        where T : class
    {
        if (saved.IsEmpty) return null;
        try
        {
            var from = new ByteReader(saved);
            return read(ref from);
        }
        catch (MalformedBytesException e)
        {
            WarnOfLack(subject, e.Message);
            return null;
        }
    }

    private void WarnOfLack(string subject, string cause) => _warnings.Add(
        $"the salvage lacks the node's {subject} ({cause}), so the cluster's bucket options apply: if the cluster is new, "
        + "set them before you restore");

    private async IAsyncEnumerable<BackupItem> RecordsAsync(
        Stream dump, long expected, HashSet<string> indexBuckets, [EnumeratorCancellation] CancellationToken stopping)
    {
        var (records, bytes) = (0L, 0L);
        while (await StoreDump.ReadFrameAsync(dump, stopping) is [_, ..] page)
        {
            var items = new BackupPage(page, Records: 0, Next: null).Items();
            foreach (var item in items.Where(item => !IndexBucket.IsEntry(item.Key, indexBuckets))) yield return item;
            records += items.Count;
            bytes += page.Length;
            progress?.Report(new BackupProgress("reading the store", (double)records / Math.Max(records, expected), bytes));
        }
    }

    // The records and each owner's hints come in the order of the store. Each such run gets one part for each partition,
    // so nothing is merged here: a restore merges the parts of a partition.
    private async Task<List<ManifestPart>> SaveAsync(IAsyncEnumerable<BackupItem> records, int partitions)
    {
        var store = await PartStore.OfAsync(target, trustsFiles: false, cancellation);
        var saved = new List<ManifestPart>();
        await using var record = records.GetAsyncEnumerator(cancellation);
        var hasRecord = await record.MoveNextAsync();
        while (hasRecord) saved.Add((await store.SaveAsync(PartitionOf(record.Current.Key), [], FillAsync, cancellation)).Top);
        return saved;

        int PartitionOf(StorageKey key) => key.Token.PartitionOf(partitions);

        async Task FillAsync(PartWriter part)
        {
            StorageKey last;
            do
            {
                last = record.Current.Key;
                part.Add(last, record.Current.Set);
                hasRecord = await record.MoveNextAsync();
            }
            while (hasRecord && PartitionOf(record.Current.Key) == PartitionOf(last)
                && StorageKey.Compare(record.Current.Key, last) > 0);
        }
    }
}
