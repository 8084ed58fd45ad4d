using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>Reads and builds the feed indexes. <see cref="Transaction"/> moves a record's row with each change.</summary>
internal sealed class FeedIndexes(
    IRowReader rows, GroupCommit writer, IStorageEngine store, Func<Action<Transaction>, Task> exclusively) : IFeedIndexes
{
    // The writer reads each summary again, so a step delays puts by a few milliseconds.
    private const int BackfillKeys = 1000;

    private const int MaxPageKeyBytes = 128 << 10;

    // Rows that do not match the prefix.
    private const int MaxSkipped = 10_000;

    public IReadOnlyDictionary<string, FeedIndex> All => writer.State.Feeds;

    public static void PutRow(RowBatch batch, string bucket, StorageKey key, SummaryRow summary)
    {
        batch.Values.Fixed64(summary.CommittedState ?? FeedRow.StateOf(summary.Digest, summary.ExpiresMs));
        batch.Values.Count(summary.Bytes);
        batch.Put(Table.Due, RowKeys.Due(RowKeys.FeedQueue(bucket), new DueKey(summary.FeedAt, key)));
    }

    public Task StartAsync(string bucket) => exclusively(open => open.StartFeed(bucket));

    public Task StopAsync(string bucket) => exclusively(open => open.StopFeed(bucket));

    public async Task<StorageKey?> BackfillAsync(string bucket, ulong index, StorageKey? after)
    {
        var page = store.ListKeys(KeyRange.All with { After = after }, StorageKey.EncodedStart(bucket, []), BackfillKeys);
        StorageKey? next = null;
        await exclusively(open =>
        {
            if (open.State.Feeds.GetValueOrDefault(bucket)?.Id != index) return;
            foreach (var summary in page) open.Backfill(summary.Key);
            if (page.Count == BackfillKeys) next = page[^1].Key;
            else open.State.Feeds = open.State.Feeds.SetItem(bucket, open.State.Feeds[bucket] with { IsBuilt = true });
        });
        return next;
    }

    public FeedRows? Read(string bucket, FeedPosition from, KeyPrefix prefix, int max)
    {
        var (before, queue) = (writer.State, RowKeys.FeedQueue(bucket));
        if (before.Feeds.GetValueOrDefault(bucket) is not { } index) return null;
        var at = from.Index == index.Id && from.Commit <= before.Commits ? from : new FeedPosition(index.Id, 0);
        var (page, bytes, keyBytes, skipped, isEnd) = (ImmutableArray.CreateBuilder<FeedRow>(), 0L, 0, 0, true);
        // One scan without an upper bound: a row that a running commit moves forward must not be missed.
        var start = RowKeys.PrefixEnd(RowKeys.Due(queue, at.Commit, new Token(at.Token)));
        rows.Scan(Table.Due, start, RowKeys.PrefixEnd(queue), (row, value) =>
        {
            var (commit, key) = RowKeys.DueIn(row[queue.Length..]);
            var next = new FeedPosition(index.Id, commit, key.Token.Value);
            var isFull = page.Count >= max || bytes >= PageRoom.MaxBytes || keyBytes >= MaxPageKeyBytes
                || skipped >= MaxSkipped;
            // Two keys with one token share a position, and so a page.
            if (commit > writer.State.Commits || (isFull && next != at)) return isEnd = false;
            at = next;
            var stored = ByteReader.OfLent(value);
            var state = stored.Fixed64();
            // State 0: the record has only ballots.
            if (state == 0 || !prefix.Matches(key))
            {
                skipped++;
                return true;
            }
            page.Add(new FeedRow(key, state));
            (bytes, keyBytes) = (bytes + stored.Count(), keyBytes + key.Encoded.Length);
            return true;
        });
        if (writer.State.Feeds.GetValueOrDefault(bucket)?.Id != index.Id) return null;
        return new(page.DrainToImmutable(), isEnd ? new(index.Id, Math.Max(at.Commit, before.Commits)) : at, isEnd);
    }

    public long CommitOf(StorageKey key) =>
        rows.GetSummary(key).FeedAt is var commit && commit >= writer.State.FeedOf(key)?.Since ? commit : 0;

    public IReadOnlyList<DueKey> ScanTombstones(string bucket, long upTo, DueKey? after, int max) =>
        rows.ScanQueue(RowKeys.RetainedQueue(bucket), upTo, after, max);

    public void Watch(Action<string> observer) => writer.FeedObserver = observer;
}
