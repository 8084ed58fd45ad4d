using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Transfers;
using Dynamo.Protocol;

namespace Dynamo.Actors.Transfers;

/// <summary>
/// Ownership handoff: drops records of keys that this node does not own (any more), whatever the cause: a plan that moved the partition away, a superseded
/// plan, a late write, a bucket whose N was lowered. A record is dropped once every owner has responded, and enough of them hold it.
/// Dynamo.Core/Transfers decides each step.
/// </summary>
internal sealed class HandOffActor : BackgroundJob
{
    private static readonly TimeSpan PagePause = TimeSpan.FromMilliseconds(20);
    private readonly DynamoSettings _settings;
    private readonly Holdings _holdings;
    private readonly BackgroundPace _pace;
    private readonly DamagedRecords _damaged = new(Context.Parent);
    private readonly HandOff _handOff;
    private readonly OwnerCopies _copies;
    private ClusterView _view;

    public HandOffActor(DynamoSettings settings, IStorageEngine engine, BackgroundPace pace)
        : base("the search for records to hand off")
    {
        _settings = settings;
        _holdings = new Holdings(engine, _damaged, settings.Limits.BatchBytes);
        _pace = pace;
        _view = new ClusterView(settings.Node.Id, ClusterState.Empty, []);
        _copies = new OwnerCopies(settings, engine, _damaged, pace, Context.System);
        _handOff = new HandOff(_view, settings.Bucket, settings.Transfers.DropDelay, _holdings);
    }

    protected override TimeSpan Interval => _settings.Transfers.RetryInterval;

    public static Props Props(DynamoSettings settings, IStorageEngine engine, BackgroundPace pace) =>
        Akka.Actor.Props.Create(() => new HandOffActor(settings, engine, pace));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case TransfersRequest asked:
                Sender.Tell(Reports.Answer(asked, _handOff.Progress(Now).Select(p => Reports.Of(p, _view.Self, null)), _settings.Limits.BatchBytes));
                break;
            case ViewChanged changed: OnView(changed.View); break;
            default: base.OnReceive(message); break;
        }
    }

    protected override void OnStep() => Decide(effects => _handOff.Stepped(Now, effects));

    private void Decide(Action<List<HandOffEffect>> rule)
    {
        List<HandOffEffect> effects = [];
        try
        {
            rule(effects);
        }
        finally
        {
            // Reports decided before a failed read are not decided again.
            effects.ForEach(CarryOut);
        }
    }

    private void OnView(ClusterView view)
    {
        _view = view;
        _handOff.ViewChanged(view);
    }

    private void CarryOut(HandOffEffect effect)
    {
        switch (effect)
        {
            case HandOffEffect.Prove prove: Prove(prove); break;
            case HandOffEffect.Drop drop: Await(_holdings.DropAsync(drop.Records), () => OnDropped(null), OnDropped); break;
            case HandOffEffect.TellHandedOff told:
                Log.Info(
                    "partition {0} is handed off: all owners have its keys ({1}), and the copy here is dropped",
                    told.Partition, told.Keys);
                break;
            case HandOffEffect.TellAllHandedOff: Context.Parent.Tell(HandedAllOff.Instance); break;
            case HandOffEffect.TellBucketMoved moved: Context.Parent.Tell(new BucketMoved(moved.Bucket, moved.Move)); break;
            case HandOffEffect.GoOn: Continue(_pace.Stretch(PagePause) + _copies.TakePause()); break;
            case HandOffEffect.Rest: Rest(); break;
            default: throw new NotSupportedException(effect.ToString());
        }
    }

    private void Prove(HandOffEffect.Prove asked)
    {
        Await(_copies.CompareAsync(asked.Parts, _view), Send, e => End(null, e));

        void Send(OwnersPart[] differing) => Await(_copies.SendAsync(differing, _view), missing => End(missing, null), e => End(null, e));

        void End(ImmutableArray<StorageKey>[]? missing, Exception? failure)
        {
            Failures.Note("the hand-off of records to their owners", failure?.GetBaseException().Message);
            Decide(effects => _handOff.Proved(asked, missing, effects));
        }
    }

    private void OnDropped(Exception? failure)
    {
        Failures.Note("the removal of records that were handed off", failure?.GetBaseException().Message);
        Decide(_handOff.Dropped);
    }
}
