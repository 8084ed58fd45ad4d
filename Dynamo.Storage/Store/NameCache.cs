using System.Buffers.Binary;
using Dynamo.Core.Ring;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>
/// The parts of the name index that queries have read, because a seek costs more than a small page of cached records. A
/// run holds no values, so only a commit that adds or removes an item patches it. Thread-safe.
/// </summary>
/// <param name="maxBytes">The cache is emptied when it outgrows this.</param>
internal sealed class NameCache(long maxBytes)
{
    /// <summary>Larger pages fill only the first half of the cache, so that a scan of a large collection does not flush it.</summary>
    public const int SmallPage = 128;

    private const int CollectionBytes = 144;

    private readonly Lock _lock = new();

    // The runs of a collection are disjoint, and in ascending order.
    private readonly Dictionary<byte[], List<NameRun>> _collections = new(BytesComparer.Instance);

    // By slice of the ring. A commit raises those of the names that it changes.
    private readonly int[] _versions = new int[1 << (64 - RowKeys.SliceShift)];

    // The names that the running commit changes.
    private readonly List<(StorageKey Item, bool IsAdded)> _changes = [];
    private long _bytes;

    /// <inheritdoc cref="Core.Storage.IStorageEngine.FindItems"/>
    public List<StorageKey>? Find(StorageKey item, SortRange range, int max)
    {
        if (range.IsEmpty) return [];
        var collection = item.Collection;
        lock (_lock)
        {
            if (RunsOf(collection) is not { } runs) return null;
            var page = new List<StorageKey>(max);
            var isWhole = range.IsDescending
                ? ReadDown(runs, collection, range, page, max)
                : ReadUp(runs, collection, range, page, max);
            return isWhole ? page : null;
        }
    }

    /// <summary>Reads a page from the back end, and caches it unless a commit may have overtaken the read.</summary>
    public List<StorageKey> Fill(StorageKey item, SortRange range, int max, Func<List<StorageKey>> read)
    {
        ref var version = ref _versions[RowKeys.SliceOf(item.Token)];
        var before = Volatile.Read(ref version);
        var page = read();
        if (range.IsEmpty || (max > SmallPage && Volatile.Read(ref _bytes) > maxBytes / 2)) return page;
        var known = page.Count < max ? range : range.UpTo(page[^1].SortKey);
        var run = NameRun.Of(known.Lower, known.Upper, range.IsDescending ? Enumerable.Reverse(page) : page);
        lock (_lock)
        {
            if (version != before) return page;
            var runs = RunsOf(item.Collection) ?? AddCollection(item.Collection);
            Replace(runs, run);
            foreach (var (changed, isAdded) in _changes)
                if (isAdded && changed.Collection.SequenceEqual(item.Collection)) Patch(changed, isPresent: true);
            ClearIfFull();
        }
        return page;
    }

    /// <summary>
    /// Call before the batch is written. New names show from here on, because a get may find their records at any moment,
    /// and a name without a record does no harm.
    /// </summary>
    public void BeginCommit(RowBatch batch)
    {
        lock (_lock)
        {
            _changes.Clear();
            foreach (var (operation, table, key, value) in batch.Edits)
            {
                // Only a rewrite of damaged rows deletes a range, and it puts the names of all records back.
                if (table != Table.Names || operation == RowOperation.DeleteRange) continue;
                if (key[RowKeys.SliceBytes] < ItemFormat.Flag) continue;
                var isAdded = operation == RowOperation.Put;
                var token = isAdded
                    ? BinaryPrimitives.ReadUInt64LittleEndian(batch[value])
                    : (ulong)RowKeys.SliceOfName(key) << RowKeys.SliceShift;
                _changes.Add((new StorageKey(key[RowKeys.SliceBytes..], new Token(token)), isAdded));
                if (isAdded) Patch(_changes[^1].Item, isPresent: true);
            }
        }
    }

    /// <summary>Call once the batch is written, and before its writes are acknowledged.</summary>
    public void EndCommit()
    {
        lock (_lock)
        {
            var hasRemoved = false;
            foreach (var (item, isAdded) in _changes)
            {
                _versions[RowKeys.SliceOf(item.Token)]++;
                // A batch may remove a name and then add it again.
                hasRemoved |= !isAdded;
                if (hasRemoved) Patch(item, isAdded);
            }
            _changes.Clear();
            ClearIfFull();
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            foreach (ref var version in _versions.AsSpan()) version++;
            _collections.Clear();
            _bytes = 0;
        }
    }

    /// <returns>False: a part of the page is not cached.</returns>
    private static bool ReadUp(List<NameRun> runs, ReadOnlySpan<byte> collection, SortRange range, List<StorageKey> page, int max)
    {
        var reached = range.Lower;
        for (var at = Math.Max(0, CountUpTo(runs, reached) - 1); at < runs.Count && Contains(runs[at], reached); at++)
        {
            runs[at].Read(collection, range, page, max);
            if (page.Count == max || NameRun.Compare(runs[at].Upper, range.Upper) >= 0) return true;
            reached = runs[at].Upper!;
        }
        return false;
    }

    /// <inheritdoc cref="ReadUp"/>
    private static bool ReadDown(List<NameRun> runs, ReadOnlySpan<byte> collection, SortRange range, List<StorageKey> page, int max)
    {
        var reached = range.Upper;
        for (var at = CountUpTo(runs, reached) - 1; at >= 0 && NameRun.Compare(runs[at].Upper, reached) >= 0; at--)
        {
            runs[at].Read(collection, range, page, max);
            if (page.Count == max || NameRun.Compare(runs[at].Lower, range.Lower) <= 0) return true;
            reached = runs[at].Lower;
        }
        return false;
    }

    private static bool Contains(NameRun run, byte[] sortKey) =>
        NameRun.Compare(run.Lower, sortKey) <= 0 && NameRun.Compare(sortKey, run.Upper) < 0;

    // The number of runs that begin at or below a bound.
    private static int CountUpTo(List<NameRun> runs, byte[]? bound)
    {
        var (low, high) = (0, runs.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (NameRun.Compare(runs[middle].Lower, bound) <= 0) low = middle + 1;
            else high = middle;
        }
        return low;
    }

    private List<NameRun>? RunsOf(ReadOnlySpan<byte> collection) =>
        _collections.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(collection, out var runs) ? runs : null;

    private List<NameRun> AddCollection(ReadOnlySpan<byte> collection)
    {
        _bytes += CollectionBytes + collection.Length;
        return _collections[collection.ToArray()] = [];
    }

    private void Patch(StorageKey item, bool isPresent)
    {
        if (RunsOf(item.Collection) is not { } runs) return;
        var sortKey = item.SortKey.ToArray();
        var at = CountUpTo(runs, sortKey) - 1;
        if (at < 0 || !Contains(runs[at], sortKey)) return;
        Replace(runs, NameRun.Of(sortKey, [.. sortKey, 0], isPresent ? [item] : []));
    }

    // Puts a run in the place of whatever is cached of its interval, and joins it with the runs that it touches.
    private void Replace(List<NameRun> runs, NameRun run)
    {
        var first = CountUpTo(runs, run.Lower);
        if (first > 0 && NameRun.Compare(runs[first - 1].Upper, run.Lower) >= 0) first--;
        var end = CountUpTo(runs, run.Upper);
        if (first < end) run = run.ExtendedDown(runs[first]).ExtendedUp(runs[end - 1]);
        var parts = run.Split();
        for (var at = first; at < end; at++) _bytes -= runs[at].Bytes;
        foreach (var part in parts) _bytes += part.Bytes;
        runs.RemoveRange(first, end - first);
        runs.InsertRange(first, parts);
    }

    private void ClearIfFull()
    {
        if (_bytes > maxBytes) Clear();
    }

    private sealed class BytesComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
    {
        public static readonly BytesComparer Instance = new();

        public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

        public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

        public int GetHashCode(byte[] obj) => GetHashCode(obj.AsSpan());

        public int GetHashCode(ReadOnlySpan<byte> alternate)
        {
            var hash = default(HashCode);
            hash.AddBytes(alternate);
            return hash.ToHashCode();
        }

        public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
    }
}
