using Akka.Actor;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Disasters;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <param name="Log">Null: the store has failed, and the next round tries again.</param>
internal sealed record AnswerSynced(AnswerLog? Log, Vouch? Vouch = null);

/// <summary>Begins and answers <see cref="RollCalls"/> for this node.</summary>
internal sealed class RollCaller
{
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
    private readonly OwnStore _store;
    private long _answeredAtMs;
    private long _nextAnswerMs;
    private bool _owesAnswer;
    private bool _isSyncing;

    public RollCaller(
        IGossipNode node, DynamoSettings settings, IStorageEngine engine, IActorContext gossiper, OwnStore store)
    {
        (_node, _settings, _engine, _store) = (node, settings, engine, store);
        (_gossiper, _system) = (gossiper.Self, gossiper.System);
        _intervalMs = (long)settings.Tombstones.Grace.TotalMilliseconds / CallsPerGrace;
        _answeredAtMs = node.NowMs;
    }

    /// <inheritdoc cref="Membership.ViewChanged.ReapableUpTo"/>
    public long ReapableUpTo => Answers.ReapableUpTo(Calls);

    /// <inheritdoc cref="Membership.ViewChanged.Basis"/>
    public VouchBasis Basis =>
        new(Answers.SteadyLayout == Placement.SettledId(_node.State) ? Answers.SteadyLayout : 0, Calls.Completed);

    /// <summary>Names the members that have held up a call for long, and with it all reaping.</summary>
    public string? Warning =>
        _engine.Tombstones > 0 && _node.NowMs - _answeredAtMs > GracesToWarn * CallsPerGrace * _intervalMs
        && Calls.Awaited.Where(_node.IsUnreachable).Order().ToArray() is [_, ..] down
            ? $"tombstones are not reaped while {NodeNames.Some(down)} may hold a hint: start, replace or force-remove these nodes"
            : null;

    private RollCalls Calls => new(_node.State);


    private AnswerLog Answers => _store.Lifecycle.Answers;

    /// <summary>Begins a call if one is due, and answers the latest.</summary>
    public void Step()
    {
        if (!_store.TryReport()) return;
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
        var log = Answers.Add(Calls.Stamp, _engine.LastCommit, Placement.SettledId(_node.State));
        AnswerAsync(log, _node.State, _node.Self).PipeTo(_gossiper, ActorRefs.NoSender, failure: _ => new AnswerSynced(null));
    }

    /// <returns>Whether the node has answered.</returns>
    public bool Note(AnswerSynced synced)
    {
        _isSyncing = false;
        if (synced.Log is not { Last: { } call } log) return false;
        _store.On(new StoreEvent.Answered(log));
        _node.Change(_node.State.With(Calls.Answer(_node.Self.Id, call, synced.Vouch)));
        return true;
    }

    private TaggedEntries? DueCall()
    {
        var members = _node.State.Present.Count();
        var isTime = _node.NowMs >= _answeredAtMs + (_intervalMs * Math.Max(1, members / MembersPerInterval));
        var isNeeded = _engine.Tombstones > 0 || Answers.IsTrusted;
        return isNeeded && isTime && !_isSyncing && Calls.MayBegin ? Calls.Begin() : null;
    }

    // The sync comes last, so that no crash loses a hint that the vouch names.
    private async Task<AnswerSynced> AnswerAsync(AnswerLog log, ClusterState state, Member self)
    {
        var saving = Task.WhenAll(SavedState.SaveAsync(_engine, state), _store.SaveAsync(log));
        var found = log.SteadyLayout == 0 ? null
            : await NodePaths.Of(_system, self.Id, self.Address, NodePaths.Scanner).Ask<ForeignRecordsFound>(
                new FindForeignRecords(new(new ClusterView(self.Id, state, []), _settings.Bucket)), _settings.Tombstones.Grace);
        await Task.WhenAll(saving, _engine.SyncAsync());
        return new(log, found?.Partitions is { } held ? new Vouch(log.SteadyLayout, held) : null);
    }
}
