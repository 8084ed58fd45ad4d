using System.Collections.Immutable;
using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;

namespace Dynamo.Storage.Store;

/// <summary>
/// Reads rows into memory, in parallel, ahead of the code that uses them: records and digests into the record cache,
/// other rows into the back end's cache. That code then reads as usual, so a preload that fails, is evicted or is
/// overtaken by a commit costs time and nothing else.
/// </summary>
internal sealed class Preloader(IBackend rows, RecordCache cache, IReadDriver driver) : IDisposable
{
    /// <summary>Preload only then. Reads from the page cache are CPU work, to which other threads add a third.</summary>
    public bool IsDiskSlow => rows.HasSlowReads;

    /// <summary>Loads the rows that a <see cref="Transaction"/> reads for these mutations.</summary>
    public void Start(ImmutableArray<Mutation> mutations, StoreState state, Action done)
    {
        driver.Start(mutations.Length, Guarded(Load), done);

        CacheFill? Load(int index)
        {
            var key = mutations[index].Key;
            if (key.HintFor is not null) return Fetch(new KeyRead(key));
            if (index == 0 || key.Key.Bucket != mutations[index - 1].Key.Key.Bucket)
                rows.Get(Table.Meta, RowKeys.Bucket(key.Key.Bucket));
            CacheFill? fill = null;
            if (cache.Peek(key.Key) is not { } record) (record, fill) = CacheFill.ReadRecord(rows, cache, key.Key);
            if (Transaction.NeedsSummary(record, state.FeedOf(key.Key))) rows.GetSummary(key.Key);
            return fill;
        }
    }

    /// <summary>Loads the records or digests of point reads.</summary>
    public void Start(IReadOnlyList<KeyRead> reads, Action done) =>
        driver.Start(reads.Count, Guarded(index => Fetch(reads[index])), done);

    /// <summary>Runs a read only for the blocks that it loads.</summary>
    public void Start(Action read, Action done) => driver.Start(1, Discarding(_ => read()), done);

    /// <summary>Loads the records or digests of point reads, and waits.</summary>
    public void Run(IReadOnlyList<KeyRead> reads) => driver.Run(reads.Count, Guarded(index => Fetch(reads[index])));

    /// <summary>Runs reads only for the blocks that they load, and waits.</summary>
    public void Run(int count, Action<int> read) => driver.Run(count, Discarding(read));

    public void Dispose() => driver.Dispose();

    private static GroupRead Discarding(Action<int> read) => Guarded(index =>
    {
        read(index);
        return null;
    });

    private static GroupRead Guarded(GroupRead read) => index =>
    {
        try
        {
            return read(index);
        }
        catch (Exception)
        {
            // The caller's own read meets the failure again, and reports it.
            return null;
        }
    };

    private CacheFill? Fetch(KeyRead read)
    {
        var key = read.Key.Key;
        if (read.Key.HintFor is not null)
        {
            rows.GetRow(Table.Hints, read.Key);
            return null;
        }
        if (read.IsDigestOnly) return cache.FindDigest(key) is null ? CacheFill.ReadSummary(rows, cache, key).Fill : null;
        return cache.Has(key) ? null : CacheFill.ReadRecord(rows, cache, key).Fill;
    }
}
