using Akka.Actor;
using Dynamo.Actors.Settings;
using Dynamo.Core.Membership;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;

namespace Dynamo.Actors.Gossip;

/// <summary>The store has missed roll calls. The gossiper has neither adopted nor saved the state that shows this.</summary>
internal sealed record StoreIsOld(ClusterState State);

/// <param name="Log">Null: the store has failed, and the next round tries again.</param>
internal sealed record AnswerSynced(AnswerLog? Log);

/// <summary>Begins and answers <see cref="RollCalls"/> for this node, and judges its store by them.</summary>
internal sealed class RollCaller
{
    private const string LogName = "roll-calls";

    // The lag that stamps tolerate then covers the longest request, which is half of the grace period.
    private const int CallsPerGrace = 2 * RollStamp.MaxLag;
    private readonly IGossipNode _node;
    private readonly IStorageEngine _engine;
    private readonly IActorRef _gossiper;
    private readonly long _intervalMs;
    private readonly bool _isNew;
    private AnswerLog _log;
    private long _nextCallMs;
    private bool _isSyncing;

    /// <param name="isNew">The store had no state when the node started.</param>
    public RollCaller(IGossipNode node, DynamoSettings settings, IStorageEngine engine, IActorRef gossiper, bool isNew)
    {
        (_node, _engine, _gossiper, _isNew) = (node, engine, gossiper, isNew);
        _intervalMs = (long)settings.Tombstones.Grace.TotalMilliseconds / CallsPerGrace;
        _nextCallMs = node.NowMs + _intervalMs;
        _log = engine.IsCopy ? AnswerLog.Empty with { IsTrusted = true }
            : SavedState.Load(engine, settings, LogName, AnswerLog.Read) ?? AnswerLog.Empty;
        // The store has deleted the operator's mark, and the node may restart before it meets its peers.
        if (engine.IsCopy) _ = engine.SetMetaAsync(LogName, _log.ToBytes());
    }

    /// <inheritdoc cref="Membership.ViewChanged.ReapableUpTo"/>
    public long ReapableUpTo => _node.State.Level < FeatureLevel.V080 ? long.MaxValue : _log.ReapableUpTo(Calls);

    private RollCalls Calls => new(_node.State);

    // A new store has no founding id yet, like a cluster that was founded before 0.6.0.
    public bool IsStoreOld(ClusterState merged) =>
        !_log.IsTrusted && !(_isNew && Calls.Stamp == default) && new RollCalls(merged).IsOld(Calls.Stamp);

    /// <summary>Begins a call if one is due, and answers the latest.</summary>
    public void Step()
    {
        if ((_engine.Tombstones > 0 || _log.IsTrusted) && _node.NowMs >= _nextCallMs && !_isSyncing && Calls.MayBegin)
            _node.Change(_node.State.With(Calls.Begin()));
        var calls = Calls;
        if (_isSyncing || calls.HasAnswered(_node.Self.Id)) return;
        (_isSyncing, _nextCallMs) = (true, _node.NowMs + _intervalMs);
        var log = _log.Add(calls.Stamp, _engine.LastCommit);
        Task.WhenAll(SavedState.SaveAsync(_engine, _node.State), _engine.SetMetaAsync(LogName, log.ToBytes()), _engine.SyncAsync())
            .PipeTo(_gossiper, ActorRefs.NoSender, () => new AnswerSynced(log), _ => new AnswerSynced(null));
    }

    /// <returns>Whether the node has answered.</returns>
    public bool Note(AnswerSynced synced)
    {
        _isSyncing = false;
        if (synced.Log is not { Last: { } call } log) return false;
        _log = log;
        _node.Change(_node.State.With(Calls.Answer(_node.Self.Id, call)));
        return true;
    }
}
