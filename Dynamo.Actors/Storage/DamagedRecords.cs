using Akka.Actor;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;

namespace Dynamo.Actors.Storage;

/// <summary>Reads and scans that skip unreadable records, so that one does not block the others.</summary>
/// <param name="node">Is told of each damaged record once, by a <see cref="DamagedRecord"/>.</param>
internal sealed class DamagedRecords(IActorRef node)
{
    public const int MaxTold = 1000;
    private readonly HashSet<StorageKey> _told = [];

    /// <summary>The number of records that were skipped, each counted once; at most 1000.</summary>
    public int Count => _told.Count;

    /// <summary>Like <see cref="IStorageEngine.Scan"/>; an empty page is the end.</summary>
    public IReadOnlyList<StoredRecord> Scan(IStorageEngine engine, Token first, Token last, StorageKey? after, int max) =>
        Readable(from => engine.Scan(first, last, from, max), after);

    /// <summary>Like <see cref="IStorageEngine.ScanSummaries"/>.</summary>
    public IReadOnlyList<KeySummary> ScanSummaries(IStorageEngine engine, KeyRange range, int max, Action? onSkip = null) =>
        Readable(from => engine.ScanSummaries(range.First, range.Last, from, max), range.After, onSkip);

    /// <summary>Like <see cref="IStorageEngine.ScanHints"/>.</summary>
    public IReadOnlyList<StoredRecord> ScanHints(IStorageEngine engine, NodeId owner, StorageKey? after, int max) =>
        Readable(from => engine.ScanHints(owner, from, max), after);

    /// <returns>Null: the record cannot be read.</returns>
    public Record? TryRead(IStorageEngine engine, RecordKey key) => Try<Record?>(engine, key, static (from, it) => from.Read(it));

    /// <inheritdoc cref="TryRead"/>
    public ulong? TryDigest(IStorageEngine engine, RecordKey key) => Try<ulong?>(engine, key, static (from, it) => from.Digest(it));

    /// <inheritdoc cref="TryRead"/>
    public KeySummary? TrySummary(IStorageEngine engine, StorageKey key) =>
        Try<KeySummary?>(engine, new RecordKey(key), static (from, it) => from.Summary(it.Key));

    public void Tell(StoreException damage)
    {
        var key = damage.Damaged!.Value;
        if (_told.Count < MaxTold && _told.Add(key)) node.Tell(new DamagedRecord(key, damage.Message), ActorRefs.NoSender);
    }

    /// <param name="scan">Reads a page after a key, as those of the engine do.</param>
    public IReadOnlyList<T> Readable<T>(Func<StorageKey?, IReadOnlyList<T>> scan, StorageKey? after, Action? onSkip = null)
    {
        while (true)
        {
            try
            {
                return scan(after);
            }
            catch (StoreException e) when (e.Damaged is not null)
            {
                Tell(e);
                onSkip?.Invoke();
                after = e.Damaged;
            }
        }
    }

    private T? Try<T>(IStorageEngine engine, RecordKey key, Func<IStorageEngine, RecordKey, T> read)
    {
        try
        {
            return read(engine, key);
        }
        catch (StoreException e) when (e.Damaged is not null || e.IsOfDisk)
        {
            // The store reports I/O errors itself.
            if (e.Damaged is not null) Tell(e);
            return default;
        }
    }
}
