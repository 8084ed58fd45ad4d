using Akka.Actor;
using Dynamo.Actors.Settings;
using Dynamo.Core.Disasters;
using Dynamo.Core.Gossip;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Replicas;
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
/// Feeds this node's <see cref="StoreLifecycle"/>, and executes the effects.
/// </summary>
internal sealed class OwnStore
{
    private const string AnswersName = "roll-calls";
    private readonly IGossipNode _node;
    private readonly DynamoSettings _settings;
    private readonly IStorageEngine _engine;
    private readonly IActorRef _parent;
    private readonly ITimeProvider _time;
    private Task? _rollbackWrite;

    public OwnStore(
        IGossipNode node, NodeId self, DynamoSettings settings, IStorageEngine engine, IActorContext gossiper)
    {
        (_node, _engine, _parent, _time) = (node, engine, gossiper.Parent, gossiper.System.Scheduler);
        _settings = settings;
        Opened = OpenedStore.Of(engine, settings);
        var answers = Opened.IsMarked ? null : SavedState.Load(engine, settings, AnswersName, AnswerLog.Read);
        Lifecycle = StoreLifecycle.Open(self, settings.Cluster.Name, Opened.State, answers ?? AnswerLog.Empty, Facts);
    }

    public OpenedStore Opened { get; }

    public StoreLifecycle Lifecycle { get; private set; }

    private StoreFacts Facts => SavedState.FactsOf(_engine) with { Id = Opened.Id, IsCopy = Opened.IsMarked };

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

    /// <returns>The state to adopt.</returns>
    public ClusterState Merge(NodeId peer, ClusterState difference)
    {
        var own = _node.State;
        var merged = GossipExchange.Accept(own, peer, difference);
        if (Opened.Copy is { } copy && !Completeness.IsFormed(own) && Completeness.IsFormed(merged))
            merged = StoreCopy.Join(copy, merged, Lifecycle.Self, _settings.Cluster.Name, _settings.Bucket);
        return On(new StoreEvent.Merged(own), merged);
    }
}
