using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Backup.Format;

/// <summary>A merge join of streams that are in the order of the store.</summary>
internal static class SortedStreams
{
    /// <returns>For each key, its record in each stream. The array is reused.</returns>
    /// <exception cref="MalformedBytesException">A stream is out of order.</exception>
    public static async IAsyncEnumerable<T?[]> ByKeyAsync<T>(IReadOnlyList<IAsyncEnumerable<T>> streams, Func<T, StorageKey> keyOf)
        where T : struct
    {
        var readers = streams.Select(stream => stream.GetAsyncEnumerator()).ToArray();
        var (heads, records) = (new T?[readers.Length], new T?[readers.Length]);
        try
        {
            for (var i = 0; i < readers.Length; i++) heads[i] = await NextAsync(readers[i], after: null);
            while (LeastKey() is { } key)
            {
                for (var i = 0; i < readers.Length; i++)
                {
                    records[i] = heads[i] is { } head && keyOf(head) == key ? head : null;
                    if (records[i] is not null) heads[i] = await NextAsync(readers[i], key);
                }
                yield return records;
            }
        }
        finally
        {
            foreach (var reader in readers) await reader.DisposeAsync();
        }

        async ValueTask<T?> NextAsync(IAsyncEnumerator<T> reader, StorageKey? after) =>
            !await reader.MoveNextAsync() ? null
            : after is { } last && StorageKey.Compare(keyOf(reader.Current), last) <= 0
                ? throw new MalformedBytesException("a part's records are out of order") : reader.Current;

        StorageKey? LeastKey()
        {
            StorageKey? least = null;
            foreach (var head in heads)
                if (head is { } record && (least is null || StorageKey.Compare(keyOf(record), least.Value) < 0)) least = keyOf(record);
            return least;
        }
    }
}
