using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Settings;
using Dynamo.Core.Disasters;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Tombstones;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>
/// The store has missed roll calls. The gossiper has neither adopted nor saved the state that shows this.
/// </summary>
internal sealed record StoreIsOld(ClusterState State);

/// <summary>
/// Feeds this node's <see cref="StoreLifecycle"/> and <see cref="RecoveryRounds"/>, and executes the effects.
/// </summary>
internal sealed class OwnStore
{
    private const string AnswersName = "roll-calls";
    private readonly IGossipNode _node;
    private readonly IStorageEngine _engine;
    private readonly WarningBoard _warnings;
    private readonly IActorRef _parent;
    private readonly ITimeProvider _time;
    private readonly ILoggingAdapter _log;
    private readonly ImmutableArray<NodeId> _founders;
    private RecoveryRounds _recovery;
    private Task? _rollbackWrite;

    public OwnStore(
        IGossipNode node, NodeId self, DynamoSettings settings, IStorageEngine engine, WarningBoard warnings,
        IActorContext gossiper)
    {
        (_node, _engine, _warnings) = (node, engine, warnings);
        (_parent, _time, _log) = (gossiper.Parent, gossiper.System.Scheduler, gossiper.GetLogger());
        // With the memory engine, a restart of all nodes forms no ring without a founder.
        _founders = engine.IsVolatile ? [] : settings.Cluster.Founders;
        var saved = SavedState.Load(engine, settings);
        var answers = engine.IsCopy ? null : SavedState.Load(engine, settings, AnswersName, AnswerLog.Read);
        Lifecycle = StoreLifecycle.Open(self, settings.Cluster.Name, saved, answers ?? AnswerLog.Empty, Facts);
        _recovery = new RecoveryRounds(self);
    }

    public StoreLifecycle Lifecycle { get; private set; }

    /// <inheritdoc cref="RecoveryRounds.Awaited"/>
    public IEnumerable<Member> Awaited => _recovery.Awaited(_node.State, _node.IsUnreachable);

    public HistoryCount Histories => _recovery.Guard.Count;

    /// <inheritdoc cref="HistoryCount.IsOutvoted"/>
    public bool IsOutvoted => Histories.IsOutvoted(_node.State);

    /// <summary>The entry that shows the store's history in a syn.</summary>
    public AgreedSetting HistorySetting => History.ToSetting(Own.History);

    private OwnHistory Own => _recovery.HistoryOf(_node.State, Lifecycle, _engine.Gaps);

    private StoreFacts Facts => SavedState.FactsOf(_engine);

    private long WallMs => _time.Now.ToUnixTimeMilliseconds();

    /// <param name="state">Null: the node's own.</param>
    /// <returns>The state with which the node goes on.</returns>
    public ClusterState On(StoreEvent e, ClusterState? state = null)
    {
        var facts = Facts;
        (Lifecycle, var next, var effect) = Lifecycle.Next(e, state ?? _node.State, facts, WallMs);
        var all = KeyRange.All;
        switch (effect)
        {
            case StoreEffect.SaveAnswers: _ = SaveAsync(Lifecycle.Answers); break;
            case StoreEffect.OpenGap: _ = _engine.OpenGapAsync(all.First, all.Last); break;
            case StoreEffect.CloseGap: _ = _engine.CloseGapAsync(all.First, all.Last, facts.Gaps.Generation); break;
            case StoreEffect.MarkRolledBack: _rollbackWrite = _engine.MarkAsOldCopyAsync(); break;
            case StoreEffect.SetAside: _parent.Tell(new StoreIsOld(next)); break;
        }
        return next;
    }

    public Task SaveAsync(AnswerLog answers) => _engine.SetMetaAsync(AnswersName, answers.ToBytes());

    /// <summary>Tells the cluster what the store is. Call before the node begins or answers a roll call.</summary>
    /// <returns>False: the node must do neither yet.</returns>
    public bool TryReport()
    {
        if (_rollbackWrite is { IsCompleted: true } ended)
        {
            _rollbackWrite = null;
            On(new StoreEvent.RollbackWriteEnded(ended.IsCompletedSuccessfully));
        }
        if (!Lifecycle.TakesRollCalls(_engine.Gaps)) return false;
        _node.Change(On(new StoreEvent.RollCallDue()));
        return true;
    }

    /// <param name="hasEqualState">The syn's hash is that of this node's state.</param>
    public void HearSyn(GossipSyn syn, NodeAddress? address, bool hasEqualState)
    {
        if (hasEqualState && History.Find(syn.Settings) is not null) On(new StoreEvent.HistoryTaken());
        _recovery = _recovery with { Guard = _recovery.Guard.HearSyn(Own, syn.From.Node, address, syn.Settings) };
        if (hasEqualState) Agrees(syn.From.Node, address);
    }

    /// <inheritdoc cref="RecoveryRounds.Agrees"/>
    public void Agrees(NodeId peer, NodeAddress? address) => _recovery = _recovery.Agrees(Own, peer, address);

    /// <inheritdoc cref="RecoveryRounds.Differs"/>
    public void Differs(NodeId peer) => _recovery = _recovery.Differs(peer);

    /// <inheritdoc cref="RecoveryRounds.Step"/>
    public void Step()
    {
        On(new StoreEvent.RoundBegan());
        (_recovery, var state) = _recovery.Step(_node.State, Lifecycle, _engine.Gaps, WallMs);
        _node.Change(state);
        if (_recovery.IsOverdue) _warnings.Raise("pending recovery", RingRecovery.PendingWarning, long.MaxValue);
        else _warnings.Clear("pending recovery");
    }

    /// <summary>Call in each round, also while the node does not serve.</summary>
    public void RoundBegan() => _warnings.Report("founder", SoleFounder.Warning(_founders, Lifecycle.Self, _node.State), _log);

    /// <inheritdoc cref="HistoryGuard.IsForeign"/>
    public bool IsForeign(GossipSyn syn) => HistoryGuard.IsForeign(Own, syn.Settings);

    /// <inheritdoc cref="HistoryGuard.Refuses"/>
    public bool Refuses(NodeId peer, ClusterState difference) => HistoryGuard.Refuses(Own, peer, difference);

    /// <returns>The state to adopt; null: the peer's difference is refused.</returns>
    public ClusterState? Merge(NodeId peer, NodeAddress? address, ClusterState difference)
    {
        (_recovery, var merged) = _recovery.Merge(Own, peer, address, difference);
        return merged is null ? null : On(new StoreEvent.Merged(_node.State, difference.Header), merged);
    }
}
