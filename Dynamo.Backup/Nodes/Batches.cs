using Dynamo.Core.Backup;

namespace Dynamo.Backup.Nodes;

internal static class Batches
{
    private const int MaxBytes = 512 << 10;

    /// <summary>Groups items into batches that fit one message. A larger item is a batch of its own.</summary>
    public static IAsyncEnumerable<IReadOnlyList<BackupItem>> OfAsync(IAsyncEnumerable<BackupItem> items) =>
        OfAsync(items, item => item.Set.Bytes + item.Key.Encoded.Length, int.MaxValue);

    /// <inheritdoc cref="OfAsync(IAsyncEnumerable{BackupItem})"/>
    public static async IAsyncEnumerable<IReadOnlyList<T>> OfAsync<T>(IAsyncEnumerable<T> items, Func<T, long> sizeOf, int maxCount)
    {
        var (batch, bytes) = (new List<T>(), 0L);
        await foreach (var item in items)
        {
            var size = sizeOf(item);
            if (batch.Count > 0 && (bytes + size > MaxBytes || batch.Count == maxCount))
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
