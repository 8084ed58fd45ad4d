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
    private readonly KeyPrefix _selected =
        new(options.Bucket is { } bucket ? StorageKey.EncodedStart(bucket, options.Prefix.Span) : []);

    /// <param name="progress">Receives the bytes read so far.</param>
    /// <exception cref="MalformedBytesException">A part is missing or damaged.</exception>
    public async IAsyncEnumerable<BackupItem> ReadAsync(
        Action<long> progress, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var done = 0L;
        foreach (var partition in PartChain.Of(backup.Parts).GroupBy(chain => chain.Top.Partition))
        {
            // Hints and records are merged first, or a tombstone could be restored and reaped before its value arrives.
            var copies = partition.DistinctBy(chain => chain.Content.Hash).Select(chain => target
                .RecordsAsync(chain, cancellation).Where(record => _selected.Matches(record.Key))
                .SelectMany(record => ItemsOf(record, chain))).ToArray();
            await foreach (var item in ReplicaMerge.Of(copies, ModeOf).WithCancellation(cancellation)) yield return item;
            progress(done += partition.Sum(chain => chain.Content.Bytes));
        }
    }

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

    private ConflictMode ModeOf(StorageKey key) => backup.Buckets.GetValueOrDefault(key.Bucket, backup.Defaults).Conflicts;
}
