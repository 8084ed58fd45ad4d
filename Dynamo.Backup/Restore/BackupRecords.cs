using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Dynamo.Backup.Format;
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
    /// <exception cref="MalformedBytesException">A part is missing or damaged.</exception>
    public async IAsyncEnumerable<BackupItem> ReadAsync(
        Action<long> progress, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var waiting = new Queue<PartChain[]>(PartChain.Of(backup.Parts).GroupBy(chain => chain.Top.Partition)
            .Select(partition => partition.DistinctBy(chain => chain.Content.Hash).ToArray()));
        var open = new Queue<ChainReader[]>();
        try
        {
            for (var done = 0L; waiting.Count + open.Count > 0; progress(done))
            {
                while (waiting.TryPeek(out var next) && HasRoom(open, next))
                    open.Enqueue([.. waiting.Dequeue().Select(chain => new ChainReader(target, chain, cancellation))]);
                // Hints and records are merged first, or a tombstone could be restored and reaped before its value arrives.
                var copies = open.Peek().Select(reader => reader.RecordsAsync().Where(record => IsSelected(record.Key))
                    .SelectMany(record => ItemsOf(record, reader.Chain))).ToArray();
                await foreach (var item in ReplicaMerge.Of(copies, ModeOf).WithCancellation(cancellation)) yield return item;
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
