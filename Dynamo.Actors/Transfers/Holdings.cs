using Dynamo.Actors.Storage;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Transfers;
using Dynamo.Core.Wire;

namespace Dynamo.Actors.Transfers;

/// <summary>A store as ownership handoff sees it: keys and digests, without values.</summary>
/// <param name="messageBytes">The limit of a page's keys, which travel in one message.</param>
internal sealed class Holdings(IStorageEngine engine, DamagedRecords damaged, int messageBytes) : IHoldings
{
    private const int PageKeys = 2000;

    // The records that an owner turns out to lack are read into memory.
    private const int PageRecordBytes = 4 << 20;

    // Each bucket costs a seek per slice of the name index, so for many buckets one scan is cheaper.
    private const int MaxListedBuckets = 64;

    public bool HasHints => engine.Figures.Hints > 0;

    public bool HasAny(Token first, Token last) => damaged.ScanSummaries(engine, new KeyRange(first, last), 1).Count > 0;

    public IReadOnlyList<KeySummary> Page(Token first, Token last, StorageKey? after) =>
        Bounded(damaged.ScanSummaries(engine, new KeyRange(first, last, after), PageKeys));

    public IReadOnlyList<KeySummary> PageOf(string bucket, StorageKey? after) =>
        Bounded(engine.ListKeys(KeyRange.All with { After = after }, StorageKey.EncodedStart(bucket, []), PageKeys));

    public IReadOnlyList<KeySummary> PageOfBuckets(IReadOnlyList<string> buckets, Token first, Token last, StorageKey? after)
    {
        if (buckets.Count > MaxListedBuckets) return Page(first, last, after);
        var (range, page) = (new KeyRange(first, last, after), new List<KeySummary>());
        try
        {
            foreach (var bucket in buckets)
            {
                page.AddRange(engine.ListKeys(range, StorageKey.EncodedStart(bucket, []), PageKeys));
                page.Sort((a, b) => StorageKey.Compare(a.Key, b.Key));
                if (page.Count < PageKeys) continue;
                page.RemoveRange(PageKeys, page.Count - PageKeys);
                range = range with { Last = page[^1].Key.Token };
            }
        }
        catch (StoreException e) when (!e.IsOfDisk)
        {
            // Only a scan can skip damage.
            return Page(first, last, after);
        }
        return Bounded(page);
    }

    /// <summary>Drops the records of a page, unless they have changed.</summary>
    public async Task DropAsync(IReadOnlyList<KeySummary> records)
    {
        // Key by key only if the range has other records: those of a bucket with a larger N, or late writes.
        // A range drop would find them too, but only after the writer has read the whole range.
        var (first, last) = (records[0].Key.Token, records[^1].Key.Token);
        var isContiguous = damaged.ScanSummaries(engine, new KeyRange(first, last), records.Count + 1).Count <= records.Count;
        var digests = records.Aggregate(0UL, (all, held) => all ^ held.Digest);
        if (isContiguous && await engine.DropRangeAsync(first, last, digests)) return;
        await engine.WriteAsync([.. records.Select(held => new DropIfDigest(new RecordKey(held.Key), held.Digest))]);
    }

    private IReadOnlyList<KeySummary> Bounded(IReadOnlyList<KeySummary> page)
    {
        var (keys, records) = (new ByteBudget(messageBytes), new ByteBudget(PageRecordBytes));
        return [.. page.TakeWhile(held => keys.TryTake(held.Key.Encoded.Length + 16) && records.TryTake(held.Bytes))];
    }
}
