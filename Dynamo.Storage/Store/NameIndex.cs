using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>
/// Finds the keys of one page of a listing. Listings run in token order, and the index is sorted by name within each
/// slice of the ring. Rare keys are found in the index and sorted. Frequent keys are cheaper to find in the summaries,
/// which are in token order.
/// </summary>
/// <param name="cache">Spares the summaries of the keys whose digests it has. Those keys get no size.</param>
internal sealed class NameIndex(IRowReader rows, KeyRange range, Preloader? preloader = null, RecordCache? cache = null)
{
    private const int MinMatchesToScan = 16;
    private const long RowsPerLookup = 4;

    // A scan of the summaries across slices begins after a few matches. It gets more rows for each further one.
    private const int FirstCredit = 64, CreditPerMatch = 16, MaxCredit = 256;

    private const int MaxVainSeeks = 8;
    private const long MaxSkippedSummaries = 32_000;

    // The work that one page of buckets may spend on deleted and expired keys.
    private const int MaxDeadLookups = 128;
    private const int MaxScannedSummaries = 8192;

    // The part of the range that is left.
    private KeyRange _rest = range;
    private int _preloadedSlices;
    private int _vainSeeks;

    // The keys of the page whose summaries were not read.
    private int _cachedKeys;

    private int FirstSlice { get; } = Math.Max(RowKeys.SliceOf(range.First), RowKeys.SliceOf(range.After?.Token ?? default));

    /// <inheritdoc cref="IStorageEngine.ListKeys"/>
    /// <param name="hasItems">False spares the seeks for items.</param>
    public List<KeySummary> WithPrefix(byte[] plain, int max, bool hasItems)
    {
        var (prefix, page, maxSorted) = (new KeyPrefix(plain), new List<KeySummary>(), (2L * max) + 64);
        if (!hasItems && plain is [>= ItemFormat.Flag, ..]) return page;
        byte[][] starts = hasItems && plain is [< ItemFormat.Flag, ..] ? [prefix.Plain, prefix.OfItems] : [plain];
        var sparse = new SparseSlices(rows, starts, RowKeys.SliceOf(_rest.Last), MinMatchesToScan);
        var (nextScan, scanInterval, expectsFew) = (0, 1, true);
        for (var slice = FirstSlice; slice <= RowKeys.SliceOf(_rest.Last) && page.Count < max; slice = NextSlice(slice))
        {
            if (slice >= nextScan && page.Count - _cachedKeys >= Math.Max(MinMatchesToScan, _cachedKeys))
            {
                var before = page.Count;
                if (ScanWhileFrequent(slice, prefix, page, max) is not { } last) break;
                _rest = _rest with { After = last };
                slice = RowKeys.SliceOf(last.Token);
                // The rarer the keys are, the later comes the next try.
                scanInterval = page.Count - before > MinMatchesToScan ? 1 : 4 * scanInterval;
                nextScan = slice + scanInterval;
            }
            // On a slow disk, the parallel seeks of the preloader are faster.
            if (expectsFew && sparse.NamesIn(slice) is null && preloader is not { IsDiskSlow: true })
                sparse.ReadFrom(slice, enough: max - page.Count);
            var matches = sparse.NamesIn(slice) ?? MatchesIn(slice, starts, maxSorted + 1);
            expectsFew = matches.Count < MinMatchesToScan;
            var left = _rest;
            if (matches.Count >= MinMatchesToScan)
            {
                // Lookups take over once the scan has cost as much as they would, or runs into another collection.
                var areAllKnown = matches.Count <= maxSorted;
                var budget = (matches.Count * RowsPerLookup) + (areAllKnown ? 0 : MaxSkippedSummaries);
                ScanSummaries(slice, slice, summary =>
                {
                    if (prefix.Matches(summary.Key)) page.Add(summary);
                    left = _rest with { After = summary.Key };
                    return page.Count < max && --budget > 0;
                });
                if (budget > 0) continue;
                if (!areAllKnown) matches = FirstMatches(slice, starts, left, max - page.Count);
            }
            matches.Sort(StorageKey.Compare);
            foreach (var keys in matches.Where(left.Contains).Chunk(ReadAhead.Window).TakeWhile(_ => page.Count < max))
            {
                Preload(Math.Min(keys.Length, max - page.Count), index => rows.GetSummary(keys[index]));
                foreach (var key in keys)
                    if (page.Count < max && SummaryOf(key) is { } summary) page.Add(summary);
            }
        }
        return page;
    }

    /// <inheritdoc cref="IStorageEngine.ListItems"/>
    public List<StorageKey> Items(StorageKey item, SortRange sortKeys, int max)
    {
        var (start, page) = (RowKeys.Name(RowKeys.SliceOf(item.Token), item.Collection), new List<StorageKey>());
        if (sortKeys.IsEmpty) return page;
        ScanNames([.. start, .. sortKeys.Lower], sortKeys.Upper is { } end ? [.. start, .. end] : RowKeys.PrefixEnd(start), key =>
        {
            page.Add(key);
            return page.Count < max;
        }, sortKeys.IsDescending);
        return page;
    }

    /// <inheritdoc cref="IStorageEngine.ListBuckets"/>
    public List<KeySummary> OnePerBucket(long nowMs, int max)
    {
        var (page, buckets, dead) = (new List<KeySummary>(), new HashSet<string>(), 0);
        for (var slice = FirstSlice; slice <= RowKeys.SliceOf(_rest.Last) && page.Count < max; slice++)
        {
            PreloadSlices(slice, []);
            var found = new List<KeySummary>();
            var (from, to) = (RowKeys.Name(slice, []), RowKeys.Name(slice + 1, []));
            while (FirstKey(from, to) is { } key)
            {
                var name = RowKeys.Name(slice, key.Encoded);
                from = RowKeys.PrefixEnd(RowKeys.Name(slice, key.BucketStart));
                if (buckets.Contains(key.Bucket) || (key.IsItem && found.Exists(live => live.Key.Bucket == key.Bucket)))
                    continue;
                if (rows.GetSummary(key).For(key) is var summary && summary.IsLive(nowMs)) found.Add(summary);
                else if (++dead > MaxDeadLookups) return FinishInTokenOrder(slice);
                else from = RowKeys.After(name);
            }
            found.Sort((a, b) => StorageKey.Compare(a.Key, b.Key));
            buckets.UnionWith(found.Select(summary => summary.Key.Bucket));
            page.AddRange(found.Take(max - page.Count));
        }
        return page;

        // Only a scan in token order can stop at any key and be resumed.
        List<KeySummary> FinishInTokenOrder(int slice)
        {
            var scanned = 0;
            ScanSummaries(slice, RowKeys.SliceOf(_rest.Last), summary =>
            {
                if (summary.IsLive(nowMs) && buckets.Add(summary.Key.Bucket)) page.Add(summary);
                else if (++scanned == MaxScannedSummaries) page.Add(summary with { LiveUntilMs = 0 });
                return page.Count < max && scanned < MaxScannedSummaries;
            });
            return page;
        }
    }

    /// <returns>Null: the name has no record.</returns>
    private KeySummary? SummaryOf(StorageKey key)
    {
        if (cache?.FindLastingDigest(key) is not { } digest) return rows.GetSummary(key) is { Exists: true } row ? row.For(key) : null;
        _cachedKeys++;
        return new(key, digest, Bytes: 0, LiveUntilMs: long.MaxValue);
    }

    private List<StorageKey> MatchesIn(int slice, byte[][] starts, long max)
    {
        PreloadSlices(slice, starts[0]);
        var matches = new List<StorageKey>();
        ScanMatches(slice, starts, key =>
        {
            matches.Add(key);
            return matches.Count < max;
        });
        return matches;
    }

    /// <returns>The last key that was looked at. Null: the page is full, or the range has ended.</returns>
    private StorageKey? ScanWhileFrequent(int slice, KeyPrefix prefix, List<KeySummary> page, int max)
    {
        StorageKey? last = null;
        var credit = FirstCredit;
        ScanSummaryRows(slice, RowKeys.SliceOf(_rest.Last), (key, value) =>
        {
            if (prefix.Matches(RowKeys.EncodedIn(key)))
            {
                page.Add(SummaryRow.Read(value).For(RowKeys.KeyIn(key)));
                credit = Math.Min(credit + CreditPerMatch, MaxCredit);
            }
            if (--credit == 0) last = RowKeys.KeyIn(key);
            return page.Count < max && credit > 0;
        });
        return last;
    }

    // Most slices of a small store are empty. In a large store the first seeks skip nothing, and no more follow.
    private int NextSlice(int slice)
    {
        if (!rows.HasCheapSeeks || _vainSeeks == MaxVainSeeks) return slice + 1;
        var next = RowKeys.SliceOf(_rest.Last) + 1;
        ScanNames(RowKeys.Name(slice + 1, []), RowKeys.Name(next, []), key =>
        {
            next = Math.Max(slice + 1, RowKeys.SliceOf(key.Token));
            return false;
        });
        _vainSeeks = next == slice + 1 ? _vainSeeks + 1 : 0;
        return next;
    }

    // The window doubles, so that a page that ends early wastes no more seeks than it has used.
    private void PreloadSlices(int slice, byte[] prefix)
    {
        var done = slice - FirstSlice;
        if (done < _preloadedSlices || rows.HasCheapSeeks || preloader is not { IsDiskSlow: true }) return;
        var count = Math.Min(Math.Clamp(done, 1, ReadAhead.Window), RowKeys.SliceOf(_rest.Last) - slice + 1);
        _preloadedSlices = done + count;
        Preload(count, index =>
        {
            var from = RowKeys.Name(slice + index, prefix);
            if (FirstKey(from, RowKeys.PrefixEnd(from)) is { } key) rows.GetSummary(key);
        });
    }

    private void Preload(int count, Action<int> read)
    {
        if (count > 1 && preloader is { IsDiskSlow: true }) preloader.Run(count, read);
    }

    private StorageKey? FirstKey(byte[] from, byte[] to)
    {
        StorageKey? first = null;
        ScanNames(from, to, key =>
        {
            if (_rest.Contains(key)) first = key;
            return first is null;
        });
        return first;
    }

    // Reads all matching names of the slice, and keeps the first in token order that have a record.
    private List<StorageKey> FirstMatches(int slice, byte[][] starts, KeyRange left, int max)
    {
        var first = new List<StorageKey>();
        while (first.Count < max)
        {
            var least = new PriorityQueue<StorageKey, StorageKey>(Comparer<StorageKey>.Create((a, b) => StorageKey.Compare(b, a)));
            ScanMatches(slice, starts, key =>
            {
                if (left.Contains(key)) least.Enqueue(key, key);
                if (least.Count > max) least.Dequeue();
                return true;
            });
            first.AddRange(least.UnorderedItems.Select(entry => entry.Element).Where(key => rows.GetSummary(key).Exists));
            if (least.Count < max) break;
            left = left with { After = least.Peek() };
        }
        return first;
    }

    private void ScanMatches(int slice, byte[][] starts, Func<StorageKey, bool> visit)
    {
        foreach (var from in starts.Select(start => RowKeys.Name(slice, start))) ScanNames(from, RowKeys.PrefixEnd(from), visit);
    }

    private void ScanNames(byte[] from, byte[] to, Func<StorageKey, bool> visit, bool isReversed = false) =>
        rows.Scan(Table.Names, from, to, (name, token) => visit(RowKeys.KeyInName(name, token)), isReversed);

    private void ScanSummaries(int firstSlice, int lastSlice, Func<KeySummary, bool> visit) =>
        ScanSummaryRows(firstSlice, lastSlice, (key, value) => visit(SummaryRow.Read(value).For(RowKeys.KeyIn(key))));

    // Damage ends the scan with an exception: a listing must not skip keys.
    private void ScanSummaryRows(int firstSlice, int lastSlice, RowVisitor visit)
    {
        const ulong withinSlice = (1UL << RowKeys.SliceShift) - 1;
        var first = new Token(Math.Max(_rest.First.Value, (ulong)firstSlice << RowKeys.SliceShift));
        var last = new Token(Math.Min(_rest.Last.Value, ((ulong)lastSlice << RowKeys.SliceShift) | withinSlice));
        var (from, to) = RowKeys.Range(null, first, last, _rest.After);
        rows.Scan(Table.Summaries, from, to, visit);
    }
}
