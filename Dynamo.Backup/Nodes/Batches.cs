using Dynamo.Core.Backup;

namespace Dynamo.Backup.Nodes;

internal static class Batches
{
    private const int MaxBytes = 512 << 10;

    /// <summary>Groups items into batches that fit one message. A larger item is a batch of its own.</summary>
    public static async IAsyncEnumerable<IReadOnlyList<BackupItem>> OfAsync(IAsyncEnumerable<BackupItem> items)
    {
        var (batch, bytes) = (new List<BackupItem>(), 0L);
        await foreach (var item in items)
        {
            var size = item.Set.Bytes + item.Key.Encoded.Length;
            if (batch.Count > 0 && bytes + size > MaxBytes)
            {
                yield return batch;
                (batch, bytes) = ([], 0);
            }
            batch.Add(item);
            bytes += size;
        }
        if (batch.Count > 0) yield return batch;
    }
}
