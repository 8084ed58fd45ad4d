using System.Runtime.InteropServices;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Cache;

namespace Dynamo.Storage.Store;

/// <summary>
/// Turns mutations into one atomic batch: the records, and every index and counter that follows from them. Writes
/// nothing itself. Reused for each commit by one thread at a time.
/// </summary>
internal sealed class Transaction(IBackend rows, RecordCache? cache, StoreOptions options)
{
    private const int MinRecordsToSort = 32;

    private readonly Dictionary<RecordKey, (Record Before, Record After)> _records = [];
    private readonly Dictionary<string, (long Keys, long Bytes)> _buckets = [];
    private readonly List<(StorageKey Key, CachedDigest Digest, Range Row)> _written = [];
    private readonly List<RecordChange> _changes = [];
    private readonly List<JournalEntry> _minted = [];
    private readonly CollectionSizes _collections = new(rows, options.MaxCollectionItems);
    private readonly List<string> _fed = [];
    private MintingStore? _minting;
    private bool _isJournaling;

    public RecordPrefetch Prefetch { get; } = new(rows, cache);

    public RowBatch Batch { get; } = new();

    /// <summary>The state of the store once this transaction is committed.</summary>
    public StoreState State { get; private set; } = new(options.Owner);

    /// <summary>The commit is synced although the store runs without syncs.</summary>
    public bool ForcesSync { get; set; }

    /// <summary>The buckets whose feed indexes get rows.</summary>
    public IReadOnlyList<string> FedBuckets => _fed;

    /// <summary>Only the summary knows the commit under which a tombstone is queued, or a backfill made a row.</summary>
    public static bool NeedsSummary(Record stored, FeedIndex? feed) =>
        stored.Versions.IsDeleted || stored.FeedAt < feed?.Since;

    public void Begin(StoreState committed, bool isJournaling = false)
    {
        (_isJournaling, ForcesSync) = (isJournaling, false);
        _minted.Clear();
        State = committed with { Commits = committed.Commits + 1 };
        Batch.Clear();
        _records.Clear();
        _buckets.Clear();
        _collections.Clear();
        _written.Clear();
        _changes.Clear();
        _fed.Clear();
    }

    public Applied Apply(Mutation mutation)
    {
        var key = mutation.Key;
        if (!_records.TryGetValue(key, out var record))
            record.Before = record.After = Prefetch.Get(key);

        // Another node has seen a dot of this store that the store lacks: under the same id it would be minted again.
        if (record.After.IsBehind(mutation.Seen, State.Id, State.Sequence)) MarkAsOldCopy();
        if (_minting?.Store != State.Id)
            _minting = new MintingStore(State.Id, () => ++State.Sequence) { FormerIds = State.FormerIds };
        var applied = mutation.Apply(record.After, _minting);
        // Also if nothing changes: a repair may have stored the same set without a sync.
        ForcesSync |= mutation.IsVote && State.IsUnsynced;
        // Also for a resent write that changes nothing: its first coordinator may never send it.
        if (_isJournaling && applied.Minted is { } dot) _minted.Add(new JournalEntry(key, dot));
        if (!applied.IsChange) return applied;
        if (rows.Space is var space && !space.Room.Admits(mutation, record.After.Versions, applied.Versions))
            throw new StoreException(space.Reason!) { IsOfDisk = true, IsFull = true };
        _records[key] = (record.Before, applied.After);
        return applied;
    }

    /// <inheritdoc cref="IStorageEngine.MarkAsOldCopyAsync"/>
    public void MarkAsOldCopy()
    {
        (State.Id, State.Gaps) = (options.NewId(), State.Gaps.OpenAll());
        State.RenewFeedIds(options.NewId);
    }

    /// <summary>Gives a bucket an empty feed index, in place of any that it has.</summary>
    public void StartFeed(string bucket)
    {
        StopFeed(bucket);
        var isEmpty = rows.Get(Table.Meta, RowKeys.Bucket(bucket)) is null;
        State.Feeds = State.Feeds.Add(bucket, new FeedIndex(options.NewId().Value, State.Commits, IsBuilt: isEmpty, 0));
    }

    public void StopFeed(string bucket)
    {
        if (!State.Feeds.ContainsKey(bucket)) return;
        Batch.DeleteRange(Table.Due, RowKeys.FeedQueue(bucket), RowKeys.PrefixEnd(RowKeys.FeedQueue(bucket)));
        State.Feeds = State.Feeds.Remove(bucket);
    }

    /// <summary>Gives a record a row in its bucket's feed index, unless it has one.</summary>
    public void Backfill(StorageKey key)
    {
        if (rows.GetSummary(key) is not { Exists: true } before || !(before.FeedAt < State.FeedOf(key)?.Since)) return;
        var after = before with { FeedAt = State.Commits, DeletedAt = before.DeletedAt == 0 ? 0 : State.Commits };
        RequeueByCommit(key, before, after);
        PutSummary(RowKeys.Of(new RecordKey(key)), after);
    }

    /// <summary>Adds a record of another store, whose key this store does not have.</summary>
    public void Import(RecordKey key, Record record)
    {
        State.Sequence = Math.Max(State.Sequence, record.TenureStart);
        Stage(key, Record.None, record);
    }

    public void PutName(StorageKey key)
    {
        Batch.Values.Fixed64(key.Token.Value);
        Batch.Put(Table.Names, RowKeys.Name(RowKeys.SliceOf(key.Token), key.Encoded));
    }

    public void PutSummary(byte[] rowKey, SummaryRow summary)
    {
        summary.Write(Batch.Values);
        Batch.Put(Table.Summaries, rowKey);
    }

    /// <summary>Removes a record that cannot be read from all indexes and counters.</summary>
    public void Unindex(StorageKey key, SummaryRow summary)
    {
        Index(key, summary, after: default, row: default);
        Batch.Delete(Table.Summaries, RowKeys.Of(new RecordKey(key)));
    }

    public void SetNamedValue(string name, byte[] value)
    {
        Batch.Values.Append(value);
        Batch.Put(Table.Meta, RowKeys.NamedValue(name));
    }

    /// <inheritdoc cref="IStorageEngine.DropRangeAsync"/>
    public bool TryDropRange(Token first, Token last, ulong digests)
    {
        var (from, to) = RowKeys.Range(null, first, last, null);
        var held = new List<(StorageKey Key, SummaryRow Summary)>();
        rows.Scan(Table.Summaries, from, to, (key, value) =>
        {
            held.Add((RowKeys.KeyIn(key), SummaryRow.Read(value)));
            return true;
        });
        if (held.Aggregate(0UL, (all, row) => all ^ row.Summary.Digest) != digests) return false;
        foreach (var (key, summary) in held) Index(key, summary, after: default, row: default);
        Batch.DeleteRange(Table.Records, from, to);
        Batch.DeleteRange(Table.Summaries, from, to);
        return true;
    }

    /// <inheritdoc cref="IStorageEngine.CloseGapAsync"/>
    public bool TryCloseGap(Token first, Token last, long generation)
    {
        if (State.Gaps.Generation != generation) return false;
        State.Gaps = State.Gaps.Close(first, last);
        return true;
    }

    /// <summary>Completes <see cref="Batch"/>.</summary>
    /// <returns>Null: the transaction changes nothing.</returns>
    public Committed? Seal(StoreState committed)
    {
        // A memtable takes rows much faster in their order.
        var records = _records.Count < MinRecordsToSort ? _records.AsEnumerable() : _records.OrderBy(row => row.Key.Key.Token.Value);
        foreach (var (key, (before, after)) in records) Stage(key, before, after);
        _records.Clear();
        if (_minted.Count > 0) State.JournalHead = WriteJournal.Append(Batch, State.JournalHead, _minted);
        if (!ForcesSync && Batch.Edits.IsEmpty && State with { Commits = committed.Commits } == committed) return null;
        foreach (var (bucket, (keys, bytes)) in _buckets) CountBucket(bucket, keys, bytes);
        _collections.Stage(Batch, State);
        var commit = new Committed(State.Commits, [.. _changes]);
        if (options.IsDurable) TreeJournal.Append(Batch, commit);
        State.Write(Batch, committed);
        return commit;
    }

    /// <summary>Call once the batch is written.</summary>
    public void UpdateCache()
    {
        foreach (var (key, digest, row) in _written) cache?.Update(key, digest, Batch[row]);
    }

    private void Stage(RecordKey key, Record before, Record after)
    {
        var (rowKey, row, feed) = (RowKeys.Of(key), default(Range), key.HintFor is null ? State.FeedOf(key.Key) : null);
        if (after.Versions.IsEmpty)
        {
            Batch.Delete(RowKeys.TableOf(key.HintFor), rowKey);
        }
        else
        {
            VersionCodec.Write(Batch.Values, after);
            // The next change must find the feed's row, and reads the record anyway.
            if (feed is not null) Batch.Values.Count(State.Commits);
            row = Batch.Put(RowKeys.TableOf(key.HintFor), rowKey);
        }
        var (old, now) = (SummaryRow.Of(key.Key, before, State.Commits), SummaryRow.Of(key.Key, after, State.Commits));
        if (key.HintFor is { } owner)
        {
            CountHint(owner, old, now);
            if (key.Key.IsItem) State.Items += Growth(old, now).Rows;
            return;
        }

        if (feed is not null && now.Exists) now = now with { FeedAt = State.Commits };
        var stored = old.Exists && NeedsSummary(before, feed) ? rows.GetSummary(key.Key) : old with { FeedAt = before.FeedAt };
        Index(key.Key, stored, now, row);
        if (now.Exists) PutSummary(rowKey, now);
        else Batch.Delete(Table.Summaries, rowKey);
    }

    private void Index(StorageKey key, SummaryRow before, SummaryRow after, Range row)
    {
        var (keys, bytes) = Growth(before, after);
        if (keys < 0) Batch.Delete(Table.Names, RowKeys.Name(RowKeys.SliceOf(key.Token), key.Encoded));
        if (keys > 0) PutName(key);
        if (keys != 0 && key.IsItem)
        {
            State.Items += keys;
            _collections.Note(key, keys);
        }
        RequeueExpiry(key, before.ExpiresMs, after.ExpiresMs);
        RequeueByCommit(key, before, after);
        if (before.Digest != after.Digest) _changes.Add(RecordChange.Of(key, before.Digest ^ after.Digest));
        if (cache is not null) _written.Add((key, after.Cached, row));
        if (before.Bytes >= IBackend.MinBlobBytes) State.ReplacedBytes += before.Bytes;

        var tombstones = Math.Sign(after.DeletedAt) - Math.Sign(before.DeletedAt);
        if (keys == 0 && bytes == 0 && tombstones == 0) return;
        State.Figures = State.Figures with { Keys = State.Figures.Keys + keys, Bytes = State.Figures.Bytes + bytes };
        State.Tombstones += tombstones;
        if (after.LiveUntilMs == 0 || after.Bytes < before.Bytes / 2) State.FreedBytes += Math.Max(0, -bytes);
        ref var bucket = ref CollectionsMarshal.GetValueRefOrAddDefault(_buckets, key.Bucket, out _);
        bucket = (bucket.Keys + keys - tombstones, bucket.Bytes + bytes);
    }

    private void RequeueExpiry(StorageKey key, long before, long after)
    {
        if (before == after) return;
        if (before != 0) Batch.Delete(Table.Due, RowKeys.Due(RowKeys.Queue(DueKind.Expiry), new DueKey(before, key)));
        if (after != 0) Batch.Put(Table.Due, RowKeys.Due(RowKeys.Queue(DueKind.Expiry), new DueKey(after, key)));
    }

    private void RequeueByCommit(StorageKey key, SummaryRow before, SummaryRow after)
    {
        if (before.DeletedAt != 0) Batch.Delete(Table.Due, TombstoneRow(before));
        if (after.DeletedAt != 0) Batch.Put(Table.Due, TombstoneRow(after));
        if ((before.FeedAt | after.FeedAt) == 0) return;
        var bucket = key.Bucket;
        if (State.Feeds.GetValueOrDefault(bucket) is not { } index) return;
        var wasIndexed = before.FeedAt >= index.Since;
        if (wasIndexed) Batch.Delete(Table.Due, RowKeys.Due(RowKeys.FeedQueue(bucket), new DueKey(before.FeedAt, key)));
        if (after.Exists) FeedIndexes.PutRow(Batch, bucket, key, after);
        if (after.Exists && !_fed.Contains(bucket)) _fed.Add(bucket);
        var retained = (after.IsRetained ? 1 : 0) - (wasIndexed && before.IsRetained ? 1 : 0);
        if (retained != 0) State.Feeds = State.Feeds.SetItem(bucket, index with { Tombstones = index.Tombstones + retained });

        byte[] TombstoneRow(SummaryRow summary) => RowKeys.Due(
            summary.IsRetained ? RowKeys.RetainedQueue(key.Bucket) : RowKeys.Queue(DueKind.Tombstone),
            new DueKey(summary.DeletedAt, key));
    }

    private void CountHint(NodeId owner, SummaryRow before, SummaryRow after)
    {
        var ((hints, bytes), figures) = (Growth(before, after), State.Figures);
        State.Figures = figures with { Hints = figures.Hints + hints, HintBytes = figures.HintBytes + bytes };
        if (owner == RecordKey.SetAside) State.SetAsideBytes += bytes;
        if (hints < 0) State.FreedBytes -= bytes;
        var count = State.Hints.GetValueOrDefault(owner) + hints;
        State.Hints = count > 0 ? State.Hints.SetItem(owner, count) : State.Hints.Remove(owner);
    }

    private void CountBucket(string bucket, long keys, long bytes)
    {
        var key = RowKeys.Bucket(bucket);
        var stored = new ByteReader(rows.Get(Table.Meta, key));
        if (!stored.AtEnd) (keys, bytes) = (keys + stored.Count(), bytes + stored.Count());
        if (bytes == 0)
        {
            Batch.Delete(Table.Meta, key);
            return;
        }
        Batch.Values.Count(keys);
        Batch.Values.Count(bytes);
        Batch.Put(Table.Meta, key);
    }

    private static (int Rows, int Bytes) Growth(SummaryRow before, SummaryRow after) =>
        (Math.Sign(after.Bytes) - Math.Sign(before.Bytes), after.Bytes - before.Bytes);
}
