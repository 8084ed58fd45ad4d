using System.Collections.Concurrent;
using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Storage.Memory;

/// <summary>A store that lasts as long as its process. All work is done under one lock, which is held for microseconds.</summary>
public sealed class MemoryEngine : IStorageEngine
{
    private readonly PackedRecords _own = new();
    private readonly SortedDictionary<NodeId, PackedRecords> _hints = [];
    private readonly ConcurrentDictionary<string, byte[]> _meta = new();
    private readonly Lock _lock = new();
    private readonly MintingStore _minting;
    private Action<Committed> _observer = _ => { };
    private long _sequence;
    private long _commits;

    public MemoryEngine(StoreId store)
    {
        Store = store;
        _minting = new MintingStore(store, () => ++_sequence);
    }

    public string Name => "memory";

    public StoreId Store { get; }

    public bool IsSynced => false;

    public StoreFigures Figures
    {
        get
        {
            lock (_lock) return new StoreFigures(_own.Count, _own.ContentBytes, _hints.Values.Sum(h => (long)h.Count), _hints.Values.Sum(h => h.ContentBytes));
        }
    }

    public long LastCommit
    {
        get
        {
            lock (_lock) return _commits;
        }
    }

    public void Watch(Action<Committed> observer)
    {
        lock (_lock) _observer = observer;
    }

    public Task ScanInOrder(Token first, Token last, StorageKey? after, int max, Action<IReadOnlyList<StoredRecord>> handOver)
    {
        lock (_lock) handOver(_own.Scan(first, last, after, max));
        return Task.CompletedTask;
    }

    public Record Read(RecordKey key)
    {
        lock (_lock) return RecordsOf(key.HintFor)?.Find(key.Key) ?? Record.None;
    }

    public ulong Digest(RecordKey key)
    {
        lock (_lock) return RecordsOf(key.HintFor)?.FindDigest(key.Key) ?? 0;
    }

    public Record? Find(RecordKey key) => Read(key);

    public ulong? FindDigest(RecordKey key) => Digest(key);

    public void Expect(ReadOnlySpan<Token> tokens)
    {
        lock (_lock) _own.Expect(tokens);
    }

    public Task<ImmutableArray<Applied>> WriteAsync(ImmutableArray<Mutation> mutations, Action<ImmutableArray<Applied>>? named = null)
    {
        var all = Arrays.New(mutations.Length, out Span<Applied> applied);
        Span<Token> tokens = stackalloc Token[IStorageEngine.MaxExpected];
        lock (_lock)
        {
            for (var i = 0; i < applied.Length; i++)
            {
                if (i % tokens.Length == 0) _own.Expect(Expected.Next(mutations, i, tokens, m => m.Key.Key.Token));
                applied[i] = Apply(mutations[i]);
            }
            _observer(new Committed(++_commits, RecordChange.Of(all)));
        }
        return Task.FromResult(all);
    }

    public bool TryMerge(PackedMerges merges)
    {
        var all = Arrays.New(merges.Count, out Span<RecordChange> changes);
        Span<Token> tokens = stackalloc Token[IStorageEngine.MaxExpected];
        lock (_lock)
        {
            for (var i = 0; i < changes.Length; i++)
            {
                if (i % tokens.Length == 0) _own.Expect(merges.NextTokens(i, tokens));
                changes[i] = _own.TryReplace(merges[i]) ?? RecordChange.Of(Apply(merges[i].Unpacked()));
            }
            _observer(new Committed(++_commits, all));
        }
        return true;
    }

    public IReadOnlyList<StoredRecord> Scan(Token first, Token last, StorageKey? after, int max)
    {
        lock (_lock) return _own.Scan(first, last, after, max);
    }

    public IReadOnlyList<HintCount> HintCounts()
    {
        lock (_lock) return [.. _hints.Select(h => new HintCount(h.Key, h.Value.Count))];
    }

    public IReadOnlyList<StoredRecord> ScanHints(NodeId owner, StorageKey? after, int max)
    {
        lock (_lock) return RecordsOf(owner)?.Scan(new Token(0), new Token(ulong.MaxValue), after, max) ?? [];
    }

    public IStoreSnapshot TakeSnapshot()
    {
        lock (_lock) return new MemorySnapshot(_own.Frozen());
    }

    public byte[]? GetMeta(string name) => _meta.GetValueOrDefault(name);

    public Task SetMetaAsync(string name, byte[] value)
    {
        _meta[name] = value;
        return Task.CompletedTask;
    }

    public void Dispose()
    {
    }

    private Applied Apply(Mutation mutation)
    {
        var key = mutation.Key.Key;
        var records = RecordsOf(mutation.Key.HintFor);
        var place = records?.PlaceOf(key);
        return place is { } here && records!.TryReplace(mutation, here, _minting, out var applied) ? applied : Apply(mutation, records, place);
    }

    // Few writes need the record itself.
    private Applied Apply(Mutation mutation, PackedRecords? records, Place? place)
    {
        var key = mutation.Key.Key;
        var current = place is { } here ? records!.RecordAt(here, key, isInPlace: true) : Record.None;
        var applied = mutation.Apply(current, _minting);
        // Almost every write replaces the value that is here. One that stays must be a copy.
        if (KeepsLoneValue(current, applied)) applied = mutation.Apply(records!.RecordAt(place!.Value, key), _minting);
        if (!applied.IsChange) return applied;
        if (!applied.Versions.IsEmpty) (records ?? Begin(mutation.Key.HintFor!.Value)).Write(key, place, applied.After);
        else Remove(mutation.Key);
        return applied;
    }

    private static bool KeepsLoneValue(Record before, Applied applied) => before.Versions.LoneDot is { } lone && applied.Versions.Has(lone);

    private PackedRecords? RecordsOf(NodeId? hintFor) => hintFor is { } owner ? _hints.GetValueOrDefault(owner) : _own;

    private PackedRecords Begin(NodeId owner) => _hints[owner] = new PackedRecords();

    private void Remove(RecordKey key)
    {
        if (RecordsOf(key.HintFor) is not { } records) return;
        records.Remove(key.Key);
        if (records.Count == 0 && key.HintFor is { } owner) _hints.Remove(owner);
    }
}
