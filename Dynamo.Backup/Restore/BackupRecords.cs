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
        foreach (var partition in backup.Parts.GroupBy(p => p.Partition))
        {
            // Hints and records are merged first, or a tombstone could be restored and reaped before its value arrives.
            var copies = partition.DistinctBy(p => p.Hash).Select(p => ItemsAsync(p, cancellation)).ToArray();
            await foreach (var item in ReplicaMerge.Of(copies, ModeOf).WithCancellation(cancellation)) yield return item;
            progress(done += partition.Sum(p => p.Bytes));
        }
    }

    private ConflictMode ModeOf(StorageKey key) => backup.Buckets.GetValueOrDefault(key.Bucket, backup.Defaults).Conflicts;

    private async IAsyncEnumerable<BackupItem> ItemsAsync(
        ManifestPart part, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await using var file = await OpenAsync(part, cancellation);
        await using var items = PartReader.ItemsAsync(file, part.Hash, cancellation).GetAsyncEnumerator(cancellation);
        while (true)
        {
            try
            {
                if (!await items.MoveNextAsync()) yield break;
            }
            catch (MalformedBytesException e)
            {
                throw Damage(part, e.Message);
            }
            if (_selected.Matches(items.Current.Key)) yield return items.Current;
        }
    }

    private async Task<Stream> OpenAsync(ManifestPart part, CancellationToken cancellation)
    {
        try
        {
            return await target.OpenPartAsync(part.Hash, cancellation);
        }
        catch (MalformedBytesException e)
        {
            throw Damage(part, e.Message);
        }
    }

    private static MalformedBytesException Damage(ManifestPart part, string reason) =>
        new($"the part {part.Hash} of partition {part.Partition}: {reason}");
}
