using System.Buffers.Binary;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>
/// Finds the keys of one page of a listing. Listings run in token order, and the index is sorted by name within each
/// slice of the ring: a page costs one seek per slice, and a sort of the slice's matches.
/// </summary>
internal sealed class NameIndex(IRowReader rows, KeyRange range)
{
    /// <inheritdoc cref="IStorageEngine.ListKeys"/>
    public List<KeySummary> WithPrefix(byte[] prefix, int max) => Page(max, slice =>
    {
        var from = RowKeys.Name(slice, prefix);
        return Keys(from, RowKeys.PrefixEnd(from), int.MaxValue);
    });

    /// <inheritdoc cref="IStorageEngine.ListBuckets"/>
    public List<KeySummary> OnePerBucket(long nowMs, int max)
    {
        var buckets = new HashSet<string>();
        return Page(max, slice =>
        {
            var found = new List<StorageKey>();
            var (from, to) = (RowKeys.Name(slice, []), RowKeys.Name(slice + 1, []));
            while (Keys(from, to, 1) is [var key])
            {
                if (!buckets.Contains(key.Bucket) && rows.GetSummary(key).For(key).IsLive(nowMs))
                {
                    buckets.Add(key.Bucket);
                    found.Add(key);
                }
                var name = RowKeys.Name(slice, key.Encoded);
                from = buckets.Contains(key.Bucket)
                    ? RowKeys.PrefixEnd(name.AsSpan(..^key.Key.Length))
                    : RowKeys.After(name);
            }
            return found;
        });
    }

    private List<KeySummary> Page(int max, Func<int, List<StorageKey>> matchesOf)
    {
        var page = new List<KeySummary>();
        var start = Math.Max(RowKeys.SliceOf(range.First), RowKeys.SliceOf(range.After?.Token ?? default));
        for (var slice = start; slice <= RowKeys.SliceOf(range.Last); slice++)
        {
            var matches = matchesOf(slice);
            matches.Sort(StorageKey.Compare);
            foreach (var key in matches)
            {
                if (rows.GetSummary(key) is { Exists: true } summary) page.Add(summary.For(key));
                if (page.Count == max) return page;
            }
        }
        return page;
    }

    private List<StorageKey> Keys(byte[] from, byte[] to, int max)
    {
        var keys = new List<StorageKey>();
        rows.Scan(Table.Names, from, to, (name, value) =>
        {
            var token = new Token(BinaryPrimitives.ReadUInt64LittleEndian(value));
            var key = StorageKey.FromEncoded(name[RowKeys.SliceBytes..], token);
            if (range.Contains(key)) keys.Add(key);
            return keys.Count < max;
        });
        return keys;
    }
}
