using System.Collections.Immutable;
using System.Diagnostics;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Storage.Sqlite;

/// <summary>What the store counts, and who it is.</summary>
/// <param name="Hints">The number of hints for each owner.</param>
internal sealed record StoreState(StoreCounters Counters, Identity Identity, ImmutableSortedDictionary<NodeId, long> Hints);

/// <summary>All that transactions change, as the open one sees it. Used by the writer alone.</summary>
/// <param name="newId">See <see cref="GroupCommit"/>.</param>
internal sealed class StoreContent(Connection connection, Tables tables, Recent recent, RecordCache cache, StoreState state, Func<StoreId> newId)
{
    private const int BytesAtATime = 1 << 20;

    // Whoever stops a node waits for it, and may kill it after 30 s.
    private static readonly TimeSpan LongestLeave = TimeSpan.FromSeconds(10);

    private readonly WrittenRecords _records = new(tables, cache);
    private readonly RecordForm _form = new(connection.Damaged);
    private readonly RecordWriter _writer = new(connection, tables, recent);
    private readonly ByteWriter _scratch = new();

    // Keys that could not be written since the last commit.
    private readonly Dictionary<RecordKey, StoreException> _damaged = [];

    // What a job of the open transaction met when it read.
    private StoreException? _damageMet;
    private StoreCounters _counters = state.Counters;
    private Identity _identity = state.Identity;
    private ImmutableSortedDictionary<NodeId, long> _hints = state.Hints;
    private MintingStore? _minting;

    /// <summary>Set back when a transaction is rolled back.</summary>
    public StoreState State
    {
        get => new(_counters, _identity, _hints);
        set
        {
            (_counters, _identity, _hints) = (value.Counters, value.Identity, value.Hints);
            _minting = null;
        }
    }

    private MintingStore Minting => _minting ??= new MintingStore(_identity.Meta.Store, () => ++_counters.Sequence);

    /// <summary>A transaction has begun.</summary>
    public void Begin()
    {
        _damageMet = null;
        _records.Clear();
        _writer.Begin();
    }

    /// <summary>A job that fails (on a damaged record, say) changes nothing, and says why in <see cref="CommitJob.Failure"/>.</summary>
    /// <exception cref="StoreException">The disk failed.</exception>
    /// <exception cref="Exception">The job failed after its results were told: others may count on the dots of the whole transaction.</exception>
    public void Apply(CommitJob job)
    {
        var (sequence, identity) = (_counters.Sequence, _identity);
        _records.BeginJob();
        try
        {
            if (job.Meta is var (name, value)) tables.PutMeta(name, value);
            ApplyAll(job);
        }
        catch (Exception e) when (e is not StoreException { IsOfDisk: true } && !job.IsNamed)
        {
            job.Failure = e;
            _damageMet ??= e as StoreException;
            _records.UndoJob();
            (_counters.Sequence, _identity, _minting) = (sequence, identity, null);
        }
    }

    /// <summary>Dots that others have seen must not be minted again: to be called before anything more is minted.</summary>
    public void TakeNewId()
    {
        _identity = _identity.Renewed(newId());
        _minting = null;
    }

    /// <summary>The last step before the commit: writes what the jobs have changed.</summary>
    /// <param name="settles">False: nothing is written that can wait.</param>
    /// <returns>
    /// Whether results may be told before they are on disk: the file has said since before this transaction that the store is in use, and under which id. After a crash it takes a new one,
    /// so others may know dots that it has lost.
    /// </returns>
    /// <exception cref="DamagedPlaceException">Tried again, only the jobs fail that met the damage.</exception>
    public bool Save(bool settles)
    {
        if (_damageMet is not null) throw new DamagedPlaceException(_damageMet);
        if (settles) _writer.Settle();
        foreach (var (key, change) in _records.Changes) Write(key, change);
        if (_writer.Save()) _identity = _identity.WithRecent();
        _counters.Commits++;
        _counters.Save(tables, _scratch);
        if (!_identity.IsSaved) _identity.Meta.Save(tables);
        return _identity.IsSaved;
    }

    /// <summary>The transaction is committed.</summary>
    public void Saved()
    {
        _writer.Committed();
        _identity = _identity with { IsSaved = true };
        _damaged.Clear();
    }

    /// <summary>
    /// Leaves the store as one that was closed in order and, unless that takes long, with all records in their places, so that versions before this one read it, too.
    /// </summary>
    /// <param name="transact">Runs code as a transaction.</param>
    public void Leave(Action<Action> transact)
    {
        Note(_identity.Meta with { IsInUse = false });
        var began = Stopwatch.GetTimestamp();
        // Those that are being settled, and those that have gathered meanwhile.
        for (var i = 0; i < 2 && !recent.IsEmpty; i++)
        {
            if (recent.Settling is null) recent.Turn();
            for (var batches = recent.Settling; recent.Settling == batches;)
            {
                if (Stopwatch.GetElapsedTime(began) > LongestLeave) return;
                transact(() =>
                {
                    _writer.Begin();
                    _writer.Settle(BytesAtATime);
                    _writer.Save();
                });
                _writer.Committed();
            }
        }
        if (recent.IsEmpty) Note(_identity.Meta with { Form = StoreMeta.SettledForm });

        void Note(StoreMeta meta)
        {
            if (meta == _identity.Meta && _identity.IsSaved) return;
            transact(() => meta.Save(tables));
            _identity = new Identity(meta, IsSaved: true);
        }
    }

    private void ApplyAll(CommitJob job)
    {
        Span<Token> tokens = stackalloc Token[IStorageEngine.MaxExpected];
        for (var i = 0; i < job.Mutations.Length; i++)
        {
            if (i % tokens.Length == 0) Expect(Expected.Next(job.Mutations, i, tokens, m => m.Key.Key.Token));
            var mutation = job.Mutations[i];
            if (_damaged.TryGetValue(mutation.Key, out var damage)) throw damage;
            var current = _records.Read(mutation.Key);
            if (current.IsBehind(mutation.Seen, _identity.Meta.Store, _counters.Sequence)) TakeNewId();
            var applied = job.Applied[i] = mutation.Apply(current, Minting);
            if (applied.IsChange) _records.Write(mutation.Key, current, applied.After);
        }
    }

    private void Expect(ReadOnlySpan<Token> tokens)
    {
        cache.Expect(tokens);
        recent.Expect(tokens);
    }

    private void Write(RecordKey key, Change change)
    {
        var (before, after) = change;
        var bytesBefore = _form.BytesOf(key.Key, before);
        try
        {
            _writer.Write(key, after);
        }
        catch (StoreException e) when (!e.IsOfDisk)
        {
            _damaged[key] = e;
            throw new DamagedPlaceException(e);
        }
        Count(key, (after.Versions.IsEmpty ? 0 : 1) - (before.Versions.IsEmpty ? 0 : 1), _form.BytesOf(key.Key, after) - bytesBefore);
    }

    private void Count(RecordKey key, int records, int bytes)
    {
        var figures = _counters.Figures;
        _counters.Figures = key.HintFor is null
            ? figures with { Keys = figures.Keys + records, Bytes = figures.Bytes + bytes }
            : figures with { Hints = figures.Hints + records, HintBytes = figures.HintBytes + bytes };
        if (key.HintFor is not { } owner || records == 0) return;
        var hints = _hints.GetValueOrDefault(owner) + records;
        _hints = hints > 0 ? _hints.SetItem(owner, hints) : _hints.Remove(owner);
    }
}
