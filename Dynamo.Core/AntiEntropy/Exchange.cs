using System.Collections.Immutable;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Core.AntiEntropy;

/// <summary>The limits of one pull.</summary>
/// <param name="Bytes">Bytes of the node's own sets; a pull that reaches them takes no more keys.</param>
/// <param name="SizeOf">Gives the bytes of a set on the wire.</param>
internal sealed record PullLimits(int Keys, long Bytes, Func<StorageKey, VersionSet, int> SizeOf);

/// <summary>
/// One exchange with one peer (section 4.7 of the paper): walks down the hash trees to the keys that differ, then copies their sets both ways. Each event
/// appends its effects to a list that the caller owns.
/// </summary>
internal sealed class Exchange
{
    private const int MaxMovesFailed = 3;
    private readonly ImmutableArray<RootHash> _roots;
    private readonly bool _isForTransfer;
    private readonly Func<StorageKey, VersionSet?> _read;
    private readonly PullLimits _limits;
    private readonly TreeWalk _walk;
    private readonly Queue<StorageKey> _together = [];

    // Keys to retry one by one: a key that cannot be moved (the peer refuses it, say) must not block those pulled with it.
    private readonly Queue<StorageKey> _alone = [];
    private ImmutableArray<StorageKey> _moving = [];
    private int _movesFailed;
    private bool _metUnreadable;

    /// <param name="roots">Roots of the partitions to compare.</param>
    /// <param name="isForTransfer">The exchange serves a transfer, which needs every key compared: it fails where another exchange passes over keys.</param>
    /// <param name="read">Reads the node's current set of a key; null: the record cannot be read.</param>
    /// <param name="mayStream">See <see cref="TreeWalk.MayStream"/>.</param>
    public Exchange(
        NodeId peer, ImmutableArray<RootHash> roots, bool isForTransfer, Forest forest,
        Func<StorageKey, VersionSet?> read, PullLimits limits, bool mayStream = false,
        ExchangeDirection direction = ExchangeDirection.Both)
    {
        Peer = peer;
        _roots = roots;
        _isForTransfer = isForTransfer;
        _read = read;
        _limits = limits;
        _walk = new TreeWalk(forest) { MayStream = mayStream, Direction = direction };
    }

    public NodeId Peer { get; }

    /// <summary>Is told the keys that the exchange is about to read, so that the store can read them in parallel.</summary>
    public Action<IEnumerable<StorageKey>>? WillRead { get; init; }

    public WalkFigures Figures => _walk.Figures;

    /// <summary>Bytes of the values moved, in both directions.</summary>
    public long BytesMoved { get; private set; }

    /// <summary>From 0, when all roots were equal, to 1 or more when as many differed as an exchange walks in vain.</summary>
    public double Walked => (double)Figures.Partitions / ExchangeTurns.MostInVain(_roots.Length);

    /// <summary>
    /// The extra pause after keys that were compared in vain, about ten times their cost. One write in flight makes a leaf
    /// of a large collection differ, with thousands of equal keys.
    /// </summary>
    public TimeSpan Rest => TimeSpan.FromMicroseconds(20L * (Figures.KeysCompared - Figures.KeysDiffering));

    /// <summary>No key was passed over.</summary>
    public bool IsWhole => _movesFailed == 0;

    /// <inheritdoc cref="TreeWalk.ToStream"/>
    public ImmutableArray<int> ToStream => _walk.ToStream;

    /// <summary>The result of an exchange that has closed without a failure.</summary>
    public Comparison Result => !ToStream.IsEmpty ? Comparison.NeedsStream
        : _metUnreadable || _walk.HasSkipped || _walk.HasEndedEarly ? Comparison.Skipped : Comparison.Equal;

    private bool IsPush => _walk.Direction == ExchangeDirection.Push;

    public void Begun(List<ExchangeEffect> effects) => effects.Add(new ExchangeEffect.AskRoots(_roots));

    /// <param name="differing">Partitions whose roots differ at the peer.</param>
    /// <param name="notCompared">Partitions that the peer cannot compare now.</param>
    public void AnsweredRoots(ImmutableArray<int> differing, ImmutableArray<int> notCompared, List<ExchangeEffect> effects)
    {
        if (_isForTransfer && notCompared.Length > 0)
        {
            Close("cannot compare the partition yet", effects);
            return;
        }
        var asked = _roots.Select(r => r.Partition).ToHashSet();
        _walk.Begin([.. differing.Where(asked.Contains)], IsPush ? int.MaxValue : ExchangeTurns.MostInVain(_roots.Length));
        GoOn(effects);
    }

    /// <param name="hashes">Sixteen for each tree node asked for, in order; any other number counts as a failure.</param>
    public void AnsweredHashes(ImmutableArray<ulong> hashes, List<ExchangeEffect> effects)
    {
        if (_walk.TryAnswer(hashes)) GoOn(effects);
        else Failed(effects);
    }

    /// <param name="theirs">The peer's keys in the first leaves asked for, with their digests.</param>
    /// <param name="ours">This node's keys in the same leaves.</param>
    /// <param name="leaves">The number of these leaves: as many as fit the peer's message.</param>
    /// <param name="cutAt">See <see cref="LeafPage.CutAt"/>.</param>
    public void AnsweredKeys(
        IEnumerable<KeyValuePair<StorageKey, ulong>> theirs, IReadOnlyDictionary<StorageKey, ulong> ours, int leaves,
        Placement owners, List<ExchangeEffect> effects, StorageKey? cutAt = null)
    {
        if (leaves == 0 && cutAt is null)
        {
            Failed(effects);
            return;
        }
        foreach (var key in _walk.Answer(theirs, ours, leaves, k => owners.AreBothOwners(Peer, k), cutAt))
            _together.Enqueue(key);
        GoOn(effects);
    }

    /// <param name="sets">One for each key of the pull, in order; any other number counts as a failure.</param>
    public void AnsweredSets(ImmutableArray<PulledSet> sets, List<ExchangeEffect> effects)
    {
        if (sets.Length != _moving.Length)
        {
            Failed(effects);
            return;
        }
        var here = ImmutableArray.CreateBuilder<HeldSet>();
        var there = ImmutableArray.CreateBuilder<HeldSet>();
        for (var i = 0; i < sets.Length; i++)
        {
            var key = _moving[i];
            // An unreadable record, here or there, cannot be merged into either.
            if (sets[i].IsFailed || _read(key) is not { } mine)
            {
                _metUnreadable = true;
                continue;
            }
            if (sets[i].Set is not { } theirs)
            {
                _together.Enqueue(key);
                continue;
            }
            if (!mine.Includes(theirs)) here.Add(new HeldSet(key, theirs));
            if (_walk.Direction != ExchangeDirection.Pull && !theirs.Includes(mine)) there.Add(new HeldSet(key, mine));
        }
        BytesMoved += here.Concat(there).Sum(held => held.Set.ValueBytes);
        effects.Add(new ExchangeEffect.Move(here.ToImmutable(), there.ToImmutable()));
    }

    /// <summary>Both nodes have merged the sets of the last move.</summary>
    public void Moved(List<ExchangeEffect> effects)
    {
        _moving = [];
        GoOn(effects);
    }

    /// <summary>The open question got no answer or an invalid one, or part of a move was refused: a refused copy does not count.</summary>
    public void Failed(List<ExchangeEffect> effects)
    {
        if (_moving.IsEmpty)
        {
            Close("did not answer", effects);
            return;
        }
        if (_moving is [var alone])
        {
            _movesFailed++;
            effects.Add(new ExchangeEffect.PassOver(alone));
        }
        else
        {
            foreach (var key in _moving) _alone.Enqueue(key);
        }
        _moving = [];
        GoOn(effects);
    }

    private static void Close(string? failure, List<ExchangeEffect> effects) => effects.Add(new ExchangeEffect.Close(failure));

    private void GoOn(List<ExchangeEffect> effects)
    {
        if (_movesFailed > (_isForTransfer ? 0 : MaxMovesFailed))
        {
            Close("refuses some keys, or cannot send them", effects);
            return;
        }
        // Each move waits for the peer's sync, so a push gathers the keys of many partitions first.
        var gathers = IsPush && _together.Count < _limits.Keys && _walk.NextQuestion() is not null;
        _moving = gathers ? [] : NextToMove();
        if (_moving.IsEmpty) effects.Add(_walk.NextQuestion() ?? new ExchangeEffect.Close(null));
        else if (IsPush) AnsweredSets([.. _moving.Select(_ => new PulledSet(VersionSet.Empty))], effects);
        else effects.Add(new ExchangeEffect.Pull(_moving));
    }

    private ImmutableArray<StorageKey> NextToMove()
    {
        var (keys, room) = (ImmutableArray.CreateBuilder<StorageKey>(), new ByteBudget(_limits.Bytes, _limits.Keys));
        for (var read = 0; !room.IsFull && _together.TryPeek(out var key); read++)
        {
            if (read % ReadAhead.Window == 0) WillRead?.Invoke(_together.Take(ReadAhead.Window));
            var mine = _read(key);
            if (mine is not null && !room.TryTake(_limits.SizeOf(key, mine))) break;
            _together.Dequeue();
            if (mine is not null) keys.Add(key);
            else _metUnreadable = true;
        }
        if (keys.Count == 0 && _alone.TryDequeue(out var alone)) keys.Add(alone);
        return keys.ToImmutable();
    }
}
