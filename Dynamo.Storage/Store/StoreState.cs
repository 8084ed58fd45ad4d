using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>The node that a store belongs to.</summary>
internal sealed record StoreOwner(string Cluster, string Node);

/// <summary>A store's identity and counters, written with every commit. Only a transaction changes its copy.</summary>
internal sealed record StoreState(StoreOwner Owner)
{
    private const int MaxFormerIds = 64;

    // Releases before 0.10.0 did not count, so any record in their blob files may have been replaced.
    private const long UncountedBytes = 1L << 50;

    private static readonly ImmutableSortedDictionary<string, FeedIndex> NoFeeds =
        ImmutableSortedDictionary.Create<string, FeedIndex>(StringComparer.Ordinal);

    public StoreId Id { get; set; }

    /// <summary>See <see cref="MintingStore.FormerIds"/>. In a row of its own.</summary>
    public ImmutableArray<StoreId> FormerIds { get; set; } = [];

    /// <summary>The store was shut down cleanly, so no other node knows a dot of it that it lacks.</summary>
    public bool IsClean { get; set; }

    /// <summary>The start of the last tenure.</summary>
    public long Sequence { get; set; }

    public long Commits { get; set; }

    public StoreFigures Figures { get; set; }

    /// <summary>Records that hold only tombstones.</summary>
    public long Tombstones { get; set; }

    /// <summary>Bytes that deletes, expiry, handoff and much smaller values have freed since the store was created.</summary>
    public long FreedBytes { get; set; }

    /// <summary>The part of <see cref="FreedBytes"/> that full compactions have returned to the disk.</summary>
    public long CompactedBytes { get; set; }

    /// <summary>Bytes of large records that were overwritten or deleted. In a row of its own.</summary>
    public long ReplacedBytes { get; set; }

    /// <summary>The part of <see cref="ReplacedBytes"/> that compactions of all records have met. In the same row.</summary>
    public long FoundBytes { get; set; }

    /// <summary>The number of hints for each owner.</summary>
    public ImmutableSortedDictionary<NodeId, long> Hints { get; set; } = ImmutableSortedDictionary<NodeId, long>.Empty;

    /// <summary>In a row of its own.</summary>
    public StoreGaps Gaps { get; set; } = StoreGaps.OfNewStore;

    /// <summary>The store last ran without a sync per commit. In a row of its own too.</summary>
    public bool IsUnsynced { get; set; }

    /// <summary>See <see cref="IWriteJournal.Head"/>. In a row that only linked clusters have.</summary>
    public long JournalHead { get; set; }

    /// <summary>Records and hints with a sort key. In a row that only stores with items have.</summary>
    public long Items { get; set; }

    /// <summary>See <see cref="CollectionSizes"/>. In the same row.</summary>
    public ImmutableArray<string> LargeCollections { get; set; } = [];

    /// <summary>By bucket. In a row that only stores with feeds have.</summary>
    public ImmutableSortedDictionary<string, FeedIndex> Feeds { get; set; } = NoFeeds;

    /// <summary>The part of the hint bytes under <see cref="RecordKey.SetAside"/>. In a row of its own.</summary>
    public long SetAsideBytes { get; set; }

    public long SetAside => Hints.GetValueOrDefault(RecordKey.SetAside);

    public StoreFigures FiguresInUse => SetAsideBytes == 0 ? Figures
        : Figures with { Hints = Figures.Hints - SetAside, HintBytes = Figures.HintBytes - SetAsideBytes };

    /// <summary>For a state that was read at the start: the files alone cannot prove that the last commits are there.</summary>
    public bool MayLackTail => IsUnsynced && !IsClean;

    /// <returns>Null: the store is new.</returns>
    public static StoreState? Read(IRowReader rows)
    {
        if (rows.Get(Table.Meta, RowKeys.State) is not { } row) return null;
        var from = new ByteReader(row);
        var state = new StoreState(new StoreOwner(from.Text(), from.Text()))
        {
            Id = new StoreId(from.Fixed64()),
            IsClean = from.Bool(),
            Sequence = from.Count(),
            Commits = from.Count(),
            Figures = new StoreFigures(from.Count(), from.Count(), from.Count(), from.Count()),
            Tombstones = from.Count(),
            FreedBytes = from.Count(),
            CompactedBytes = from.Count(),
            JournalHead = rows.Get(Table.Meta, RowKeys.JournalHead) is { } head ? new ByteReader(head).Count() : 0,
            SetAsideBytes = rows.Get(Table.Meta, RowKeys.SetAsideBytes) is { } aside ? new ByteReader(aside).Count() : 0,
            IsUnsynced = rows.Get(Table.Meta, RowKeys.Unsynced) is [1],
            Gaps = rows.Get(Table.Meta, RowKeys.Gaps) is { } gaps ? StoreGaps.Read(new ByteReader(gaps)) : StoreGaps.None,
        };
        while (!from.AtEnd) state.Hints = state.Hints.Add(new NodeId(from.Text()), from.Count());
        var replaced = new ByteReader(rows.Get(Table.Meta, RowKeys.ReplacedBytes));
        state.ReplacedBytes = replaced.AtEnd ? UncountedBytes : replaced.Count();
        state.FoundBytes = replaced.AtEnd ? 0 : replaced.Count();
        for (var ids = new ByteReader(rows.Get(Table.Meta, RowKeys.FormerIds) ?? []); !ids.AtEnd;)
            state.FormerIds = state.FormerIds.Add(new StoreId(ids.Fixed64()));
        for (var feeds = new ByteReader(rows.Get(Table.Meta, RowKeys.Feeds) ?? []); !feeds.AtEnd;)
            state.Feeds = state.Feeds.Add(feeds.Text(), new(feeds.Fixed64(), feeds.Count(), feeds.Bool(), feeds.Count()));
        if (rows.Get(Table.Meta, RowKeys.Items) is not { } items) return state;
        from = new ByteReader(items);
        state.Items = from.Count();
        while (!from.AtEnd) state.LargeCollections = state.LargeCollections.Add(from.Text());
        return state;
    }

    public FeedIndex? FeedOf(StorageKey key) => Feeds.IsEmpty ? null : Feeds.GetValueOrDefault(key.Bucket);

    /// <summary>The store may reuse commit numbers, so consumers must read its indexes from the beginning.</summary>
    public void RenewFeedIds(Func<StoreId> newId)
    {
        foreach (var (bucket, index) in Feeds) Feeds = Feeds.SetItem(bucket, index with { Id = newId().Value });
    }

    /// <param name="isCopy">The original may still mint dots under the present id.</param>
    public StoreState WithId(StoreId id, bool isCopy) => this with
    {
        Id = id,
        FormerIds = id == Id || Id == default || isCopy ? FormerIds : [Id, .. FormerIds.Take(MaxFormerIds - 1)],
    };

    /// <param name="stored">The state that the store holds, if known.</param>
    public void Write(RowBatch batch, StoreState? stored = null)
    {
        var to = batch.Values;
        if (Gaps != stored?.Gaps)
        {
            Gaps.Write(to);
            batch.Put(Table.Meta, RowKeys.Gaps);
        }
        if (IsUnsynced != stored?.IsUnsynced)
        {
            to.Bool(IsUnsynced);
            batch.Put(Table.Meta, RowKeys.Unsynced);
        }
        if (JournalHead != (stored?.JournalHead ?? 0))
        {
            to.Count(JournalHead);
            batch.Put(Table.Meta, RowKeys.JournalHead);
        }
        if (SetAsideBytes != (stored?.SetAsideBytes ?? 0))
        {
            to.Count(SetAsideBytes);
            batch.Put(Table.Meta, RowKeys.SetAsideBytes);
        }
        if (ReplacedBytes != stored?.ReplacedBytes || FoundBytes != stored.FoundBytes)
        {
            to.Count(ReplacedBytes);
            to.Count(FoundBytes);
            batch.Put(Table.Meta, RowKeys.ReplacedBytes);
        }
        if (!FormerIds.IsEmpty && FormerIds != stored?.FormerIds)
        {
            foreach (var id in FormerIds) to.Fixed64(id.Value);
            batch.Put(Table.Meta, RowKeys.FormerIds);
        }
        if (Items != (stored?.Items ?? 0) || LargeCollections != (stored?.LargeCollections ?? LargeCollections))
        {
            to.Count(Items);
            foreach (var name in LargeCollections) to.Text(name);
            batch.Put(Table.Meta, RowKeys.Items);
        }
        if (stored is null ? !Feeds.IsEmpty : Feeds != stored.Feeds) WriteFeeds(batch);
        to.Text(Owner.Cluster);
        to.Text(Owner.Node);
        to.Fixed64(Id.Value);
        to.Bool(IsClean);
        var (keys, bytes, hints, hintBytes) = Figures;
        ReadOnlySpan<long> counts =
            [Sequence, Commits, keys, bytes, hints, hintBytes, Tombstones, FreedBytes, CompactedBytes];
        foreach (var count in counts) to.Count(count);
        foreach (var (owner, count) in Hints)
        {
            to.Text(owner.Name);
            to.Count(count);
        }
        batch.Put(Table.Meta, RowKeys.State);
        (batch.Commit, batch.NeedsExtendedFormat) = (Commits, Items > 0 || !Feeds.IsEmpty);
    }

    private void WriteFeeds(RowBatch batch)
    {
        foreach (var (bucket, index) in Feeds)
        {
            batch.Values.Text(bucket);
            batch.Values.Fixed64(index.Id);
            batch.Values.Count(index.Since);
            batch.Values.Bool(index.IsBuilt);
            batch.Values.Count(index.Tombstones);
        }
        batch.Put(Table.Meta, RowKeys.Feeds);
    }
}
