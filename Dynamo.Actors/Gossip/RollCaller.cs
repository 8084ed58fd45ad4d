using Akka.Actor;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Losses;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>The store has missed roll calls. The gossiper has neither adopted nor saved the state that shows this.</summary>
internal sealed record StoreIsOld(ClusterState State);

/// <param name="Log">Null: the store has failed, and the next round tries again.</param>
internal sealed record AnswerSynced(AnswerLog? Log, Vouch? Vouch = null);

/// <summary>Begins and answers <see cref="RollCalls"/> for this node, and judges its store by them.</summary>
internal sealed class RollCaller
{
    private const string LogName = "roll-calls";

    // The lag that stamps tolerate then covers the longest request, which is half of the grace period.
    private const int CallsPerGrace = 2 * RollStamp.MaxLag;

    // Each member must learn all answers. In larger clusters calls are rarer, so that their cost per member stays level.
    private const int MembersPerInterval = 10;
    private const int GracesToWarn = 10;
    private readonly IGossipNode _node;
    private readonly DynamoSettings _settings;
    private readonly ActorSystem _system;
    private readonly IStorageEngine _engine;
    private readonly IActorRef _gossiper;
    private readonly long _intervalMs;
    private readonly bool _isNew;
    private readonly StoreHistory? _history;
    private AnswerLog _log;
    private Task _marking = Task.CompletedTask;
    private bool _hasMetPeer;
    private long _answeredAtMs;
    private long _nextAnswerMs;
    private bool _owesAnswer;
    private bool _isSyncing;

    /// <param name="saved">The state with which the store was opened.</param>
    public RollCaller(
        IGossipNode node, DynamoSettings settings, IStorageEngine engine, IActorContext gossiper, ClusterState saved)
    {
        (_node, _settings, _engine, _isNew) = (node, settings, engine, !saved.Members.ContainsKey(node.Self.Id));
        _history = engine.IsVolatile ? null : new(node.Self.Id, saved);
        (_gossiper, _system) = (gossiper.Self, gossiper.System);
        _intervalMs = (long)settings.Tombstones.Grace.TotalMilliseconds / CallsPerGrace;
        _answeredAtMs = node.NowMs;
        _log = engine.IsCopy ? AnswerLog.Empty with { Founding = Calls.Stamp.Founding, IsTrusted = true }
            : SavedState.Load(engine, settings, LogName, AnswerLog.Read) ?? AnswerLog.Empty;
        // The store has deleted the operator's mark, and the node may restart before it meets its peers.
        if (engine.IsCopy) _ = engine.SetMetaAsync(LogName, _log.ToBytes());
    }

    /// <inheritdoc cref="Membership.ViewChanged.ReapableUpTo"/>
    public long ReapableUpTo => _node.State.Level < FeatureLevel.V080 ? long.MaxValue : _log.ReapableUpTo(Calls);

    /// <inheritdoc cref="Membership.ViewChanged.Basis"/>
    public VouchBasis Basis => _node.State.Level < FeatureLevel.V080 ? default
        : new(_log.SteadyLayout == Placement.SettledId(_node.State) ? _log.SteadyLayout : 0, Calls.Completed);

    /// <summary>Names the members that have held up a call for long, and with it all reaping.</summary>
    public string? Warning =>
        _engine.Tombstones > 0 && _node.NowMs - _answeredAtMs > GracesToWarn * CallsPerGrace * _intervalMs
        && Calls.Awaited.Where(_node.IsUnreachable).Order().ToArray() is [_, ..] down
            ? $"tombstones are not reaped while {NodeNames.Some(down)} may hold a hint: start, replace or force-remove these nodes"
            : null;

    private RollCalls Calls => new(_node.State);

    private long WallMs => _system.Scheduler.Now.ToUnixTimeMilliseconds();

    /// <summary>The store is a marked copy that has answered no call since.</summary>
    public bool IsFreshCopy => _history is not null && _log is { IsTrusted: true, Last: null };

    /// <summary>The state with which the node begins to gossip.</summary>
    public ClusterState Start(ClusterState saved) => IsFreshCopy ? RollCalls.Forget(saved) : saved;

    /// <summary>Compares the store with a state that was merged from a peer's.</summary>
    /// <returns>The state to adopt.</returns>
    public ClusterState Meet(ClusterState merged)
    {
        (var isFirst, _hasMetPeer) = (!_hasMetPeer, true);
        if (_history is null) return merged;
        var isOld = IsStoreOld(merged);
        if (isFirst && !isOld && !_engine.IsCopy && _history.IsSuperseded(_node.State, merged))
            _marking = _engine.MarkAsOldCopyAsync();
        return (isFirst || isOld) && PossibleLoss.WasAcceptedWithout(_node.State, merged)
            ? PossibleLoss.Record(merged, $"returned {_node.Self.Id} {WallMs}") : merged;
    }

    // A new store has no founding id yet, like a cluster that was founded before 0.6.0.
    public bool IsStoreOld(ClusterState merged) =>
        !_log.IsTrusted && !(_isNew && Calls.Stamp == default) && new RollCalls(merged).IsOld(Calls.Stamp);

    /// <summary>The message that makes the node set the records of its old store aside.</summary>
    public StoreIsOld Verdict(ClusterState merged) =>
        new(new RollCalls(merged).PredatesRestore(Calls.Stamp) ? OnlyCopies.PredateRestore(merged, _node.Self.Id) : merged);

    /// <summary>Begins a call if one is due, and answers the latest.</summary>
    public void Step()
    {
        if (_marking.IsFaulted) _marking = _engine.MarkAsOldCopyAsync();
        // A replaced store must say so before its first answer.
        if (_engine.Gaps.IsUndecided || !_marking.IsCompleted) return;
        if (_history is not null) _node.Change(_history.Update(_node.State, _engine.Gaps, _engine.SetAside > 0));
        if (DueCall() is { } call) _node.Change(_node.State.With(call));
        _owesAnswer = !_isSyncing && !Calls.HasAnswered(_node.Self.Id)
            && Calls.MayAnswer(_node.Self.Id, isFull: _engine.Space.Refusal is not null);
        Tick();
    }

    /// <summary>
    /// Answers an interval of running time after the last answer at the earliest. So five calls prove that every member
    /// has run for a grace period, and has worked off the messages that waited for it during a pause.
    /// </summary>
    public void Tick()
    {
        if (!_owesAnswer || _node.NowMs < _nextAnswerMs) return;
        (_owesAnswer, _isSyncing, _answeredAtMs, _nextAnswerMs) = (false, true, _node.NowMs, _node.NowMs + _intervalMs);
        var log = _log.Add(Calls.Stamp, _engine.LastCommit, Placement.SettledId(_node.State));
        AnswerAsync(log, _node.State, _node.Self).PipeTo(_gossiper, ActorRefs.NoSender, failure: _ => new AnswerSynced(null));
    }

    /// <returns>Whether the node has answered.</returns>
    public bool Note(AnswerSynced synced)
    {
        _isSyncing = false;
        if (synced.Log is not { Last: { } call } log) return false;
        _log = log;
        _node.Change(_node.State.With(Calls.Answer(_node.Self.Id, call, synced.Vouch)));
        return true;
    }

    private TaggedEntries? DueCall()
    {
        var members = _node.State.Present.Count();
        // A running cluster would have told the copy its calls.
        if (IsFreshCopy && _node.State.Level >= FeatureLevel.V090 && Calls.Stamp.Call == 0)
            return _hasMetPeer || members == 1 ? Calls.BeginRecovery(_log.Founding, WallMs) : null;
        var isTime = _node.NowMs >= _answeredAtMs + (_intervalMs * Math.Max(1, members / MembersPerInterval));
        return (_engine.Tombstones > 0 || _log.IsTrusted) && isTime && !_isSyncing && Calls.MayBegin ? Calls.Begin() : null;
    }

    // The sync comes last, so that no crash loses a hint that the vouch names.
    private async Task<AnswerSynced> AnswerAsync(AnswerLog log, ClusterState state, Member self)
    {
        var saving = Task.WhenAll(SavedState.SaveAsync(_engine, state), _engine.SetMetaAsync(LogName, log.ToBytes()));
        var found = log.SteadyLayout == 0 ? null
            : await NodePaths.Of(_system, self.Id, self.Address, NodePaths.Scanner).Ask<ForeignRecordsFound>(
                new FindForeignRecords(new(new ClusterView(self.Id, state, []), _settings.Bucket)), _settings.Tombstones.Grace);
        await Task.WhenAll(saving, _engine.SyncAsync());
        return new(log, found?.Partitions is { } held ? new Vouch(log.SteadyLayout, held) : null);
    }
}
