using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Transfers;
using Dynamo.Protocol;

namespace Dynamo.Actors.Transfers;

/// <summary>
/// Ownership handoff: drops records of keys that this node does not own (any more), whatever the cause: a plan that moved the partition away, a superseded
/// plan, a late write, a bucket whose N was lowered. A record is dropped only after every owner has confirmed that it holds the same, or has stored it.
/// Dynamo.Core/Transfers decides each step.
/// </summary>
public sealed class HandOffActor : UntypedActor, IWithTimers
{
    private static readonly TimeSpan PagePause = TimeSpan.FromMilliseconds(20);
    private readonly DynamoSettings _settings;
    private readonly IStorageEngine _engine;
    private readonly BackgroundPace _pace;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly BackgroundFailures _failures = new(Context.GetLogger());
    private readonly DamagedRecords _damaged = new(Context.Parent);
    private readonly HandOff _handOff;
    private readonly OwnerCopies _copies;
    private readonly List<HandOffEffect> _effects = [];
    private ClusterView _view;

    public HandOffActor(DynamoSettings settings, IStorageEngine engine, BackgroundPace pace)
    {
        _settings = settings;
        _engine = engine;
        _pace = pace;
        _view = new ClusterView(settings.Node.Id, ClusterState.Empty, []);
        _copies = new OwnerCopies(settings, engine, _damaged, pace, Context.System);
        _handOff = new HandOff(_view, settings.Bucket, settings.Transfers.DropDelay, new Holdings(engine, _damaged, settings.Limits.BatchBytes));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(DynamoSettings settings, IStorageEngine engine, BackgroundPace pace) =>
        Akka.Actor.Props.Create(() => new HandOffActor(settings, engine, pace));

    protected override void PreStart() => StepAfter(_settings.Transfers.RetryInterval);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case TransfersRequest asked:
                Sender.Tell(Reports.Answer(asked, _handOff.Progress(Now).Select(p => Reports.Of(p, _view.Self, null)), _settings.Limits.BatchBytes));
                return;
            case ViewChanged changed: OnView(changed.View); return;
            case Step: OnStep(); break;
            case Compared compared: SendDiffering(compared); return;
            case Proved proved:
                _failures.Note("the hand-off of records to their owners", proved.Failure);
                _handOff.Proved(proved.Asked, proved.Missing, _effects);
                break;
            case Dropped dropped:
                _failures.Note("the removal of records that were handed off", dropped.Failure);
                _handOff.Dropped(_effects);
                break;
            default: Unhandled(message); return;
        }
        foreach (var effect in _effects) CarryOut(effect);
        _effects.Clear();
    }

    private void OnStep()
    {
        try
        {
            _handOff.Stepped(Now, _effects);
        }
        catch (StoreException e)
        {
            _failures.Note("the search for records to hand off", e.Message);
            _effects.Add(HandOffEffect.Rest.Instance);
        }
    }

    private void OnView(ClusterView view)
    {
        _view = view;
        _handOff.ViewChanged(view);
    }

    private void StepAfter(TimeSpan pause) => Timers.StartSingleTimer("step", Step.Instance, pause);

    private void CarryOut(HandOffEffect effect)
    {
        switch (effect)
        {
            case HandOffEffect.Prove prove: Prove(prove); break;
            case HandOffEffect.Drop drop:
                DropAsync(drop.Records)
                    .PipeTo(Self, success: () => new Dropped(null), failure: e => new Dropped(e.GetBaseException().Message));
                break;
            case HandOffEffect.TellHandedOff told:
                _log.Info("partition {0} is handed off: all owners have its {1} keys, and the copy here is dropped", told.Partition, told.Keys);
                break;
            case HandOffEffect.TellAllHandedOff: Context.Parent.Tell(HandedAllOff.Instance); break;
            case HandOffEffect.TellBucketMoved moved: Context.Parent.Tell(new BucketMoved(moved.Bucket, moved.Move)); break;
            case HandOffEffect.GoOn: StepAfter(_pace.Stretch(PagePause) + _copies.TakePause()); break;
            case HandOffEffect.Rest: StepAfter(_settings.Transfers.RetryInterval); break;
            default: throw new NotSupportedException(effect.ToString());
        }
    }

    private void Prove(HandOffEffect.Prove asked) => _copies.CompareAsync(asked.Parts, _view).PipeTo(
        Self, success: differing => new Compared(asked, differing), failure: e => NotProved(asked, e));

    private void SendDiffering(Compared compared) =>
        _copies.SendAsync(compared.Differing, _view).PipeTo(
            Self, success: missing => new Proved(compared.Asked, missing, null), failure: e => NotProved(compared.Asked, e));

    private static Proved NotProved(HandOffEffect.Prove asked, Exception e) => new(asked, null, e.GetBaseException().Message);

    // Key by key only if the range has other records: those of a bucket with a larger N, or late writes.
    private async Task DropAsync(ImmutableArray<KeySummary> proved)
    {
        var digests = proved.Aggregate(0UL, (all, held) => all ^ held.Digest);
        if (await _engine.DropRangeAsync(proved[0].Key.Token, proved[^1].Key.Token, digests)) return;
        await _engine.WriteAsync([.. proved.Select(held => new DropIfDigest(new RecordKey(held.Key), held.Digest))]);
    }

    private sealed record Compared(HandOffEffect.Prove Asked, OwnersPart[] Differing);

    /// <param name="Missing">The keys that each owner lacks; null: an owner did not answer.</param>
    private sealed record Proved(HandOffEffect.Prove Asked, ImmutableArray<StorageKey>[]? Missing, string? Failure);

    private sealed record Dropped(string? Failure);

    private sealed record Step
    {
        public static readonly Step Instance = new();
    }
}
