using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Dynamo.Backup.Format;
using Dynamo.Backup.Points;
using Dynamo.Backup.Targets;
using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Backup.Restore;

/// <summary>Reads the selected records of a backup, each key once, and verifies each part at its end.</summary>
internal sealed class BackupRecords(IBackupTarget target, Manifest backup, RestoreOptions options)
{
    // From an object store, each part is a download into the temporary directory. Small partitions overlap theirs.
    private const int MaxOpenPartitions = 4;
    private const long MaxOpenBytes = 64 << 20;

    private readonly KeyPrefix _selected =
        new(options.Bucket is { } bucket ? StorageKey.EncodedStart(bucket, options.Prefix.Span) : []);

    /// <summary>Further buckets, whose records are read too.</summary>
    public IReadOnlySet<string> AlsoBuckets { get; init; } = ImmutableHashSet<string>.Empty;

    /// <param name="progress">Receives the bytes read so far.</param>
    /// <exception cref="MalformedBytesException">A part or a point is missing or damaged.</exception>
    public IAsyncEnumerable<BackupItem> ReadAsync(Action<long> progress, CancellationToken cancellation) => backup.Point is not null
        ? ReadPointAsync(progress, cancellation)
        // Hints and records are merged first, or a tombstone could be restored and reaped before its value arrives.
        : ReadPartitionsAsync(
            PartChain.Of(backup.Parts),
            readers => ReplicaMerge.Of([.. readers.Select(reader => ItemsOf(reader.RecordsAsync(), reader.Chain))], ModeOf),
            progress, cancellation);

    // The points have all hints of their own time, so those of the backup are left out.
    private async IAsyncEnumerable<BackupItem> ReadPointAsync(
        Action<long> progress, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var points = await FoldedPoints.ReadAsync(target, backup, cancellation);
        var chains = PartChain.Of(backup.Parts).Where(chain => chain.Top.Sources.Count > 0);
        var saved = ReadPartitionsAsync(chains, readers => readers.Single().RecordsAsync(), progress, cancellation);
        var records = Deltas.Apply([saved, points[PointDelta.Records].RecordsAsync()]);
        var hints = Deltas.Apply([points[PointDelta.Hints].RecordsAsync()]);
        await foreach (var item in ReplicaMerge.Of([ItemsOf(records, chain: null), ItemsOf(hints, chain: null)], ModeOf)) yield return item;
    }

    private async IAsyncEnumerable<T> ReadPartitionsAsync<T>(
        IEnumerable<PartChain> chains, Func<ChainReader[], IAsyncEnumerable<T>> read, Action<long> progress,
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var waiting = new Queue<PartChain[]>(chains.GroupBy(chain => chain.Top.Partition)
            .Select(partition => partition.DistinctBy(chain => chain.Content.Hash).ToArray()));
        var open = new Queue<ChainReader[]>();
        try
        {
            for (var done = 0L; waiting.Count + open.Count > 0; progress(done))
            {
                while (waiting.TryPeek(out var next) && HasRoom(open, next))
                    open.Enqueue([.. waiting.Dequeue().Select(chain => new ChainReader(target, chain, cancellation))]);
                await foreach (var item in read(open.Peek()).WithCancellation(cancellation)) yield return item;
                foreach (var reader in open.Dequeue())
                {
                    done += reader.Chain.Content.Bytes;
                    await reader.DisposeAsync();
                }
            }
        }
        finally
        {
            foreach (var reader in open.SelectMany(readers => readers)) await reader.DisposeAsync();
        }
    }

    private IAsyncEnumerable<BackupItem> ItemsOf(IAsyncEnumerable<PartRecord> records, PartChain? chain) =>
        records.Where(record => IsSelected(record.Key)).SelectMany(record => chain is null ? record.Items() : ItemsOf(record, chain));

    private bool IsSelected(StorageKey key) => _selected.Matches(key) || (AlsoBuckets.Count > 0 && AlsoBuckets.Contains(key.Bucket));

    private static bool HasRoom(Queue<ChainReader[]> open, PartChain[] next) => open.Count == 0 || (open.Count < MaxOpenPartitions
        && open.SelectMany(readers => readers).Select(reader => reader.Chain).Concat(next).Sum(c => c.Content.Bytes) <= MaxOpenBytes);

    // Damage can show here before the part's checksum does.
    private static List<BackupItem> ItemsOf(PartRecord record, PartChain chain)
    {
        try
        {
            return record.Items();
        }
        catch (MalformedBytesException e)
        {
            throw ChainReader.Damage(chain.Top, chain.Layers.Length > 1 ? $"{e.Message}, in it or a part beneath" : e.Message);
        }
    }

    // The modes of a salvage may be stale or wrong, so only the cluster may collapse its siblings.
    private ConflictMode ModeOf(StorageKey key) =>
        backup.IsSalvage ? ConflictMode.Siblings : backup.Buckets.GetValueOrDefault(key.Bucket, backup.Defaults).Conflicts;
}
