using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Storage;

/// <summary>Serves an operator's requests about the store: compaction, move rate, bucket sizes, records set aside.</summary>
internal sealed class UpkeepActor(IStorageEngine engine, BackgroundPace pace, IActorRef oldRecords) : UntypedActor
{
    private const int BucketsPerPage = 1000;

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private bool _isCompacting;
    private bool _isCompactionQueued;
    private long _compactions;
    private string _failure = "";

    public static Props Props(IStorageEngine engine, BackgroundPace pace, IActorRef oldRecords) =>
        Akka.Actor.Props.Create(() => new UpkeepActor(engine, pace, oldRecords));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case UpkeepRequest asked: Reply(() => Apply(asked)); break;
            case BucketSizesRequest asked:
                Reply(() => new BucketSizesPage([.. engine.BucketSizes(asked.After, BucketsPerPage)]));
                break;
            case SetAsideOrder or SetAsideQuery: oldRecords.Forward(message); break;
            case Compacted when _isCompactionQueued: Compact(); break;
            case Compacted done: (_isCompacting, _compactions, _failure) = (false, _compactions + 1, done.Failure); break;
            default: Unhandled(message); break;
        }
    }

    private IWireMessage Apply(UpkeepRequest asked)
    {
        if (asked.MoveRate is > 0 and < BackgroundSettings.MinRate)
            return new AdminRefused($"the rate must be at least {BackgroundSettings.MinRate >> 10}KiB");
        var isRaised = asked.MoveRate > pace.MoveRate;
        if (asked.MoveRate > 0) pace.MoveRate = asked.MoveRate;
        if (isRaised) Context.Parent.Tell(new MoveRateRaised());
        var state = new UpkeepState(
            engine.Disk.UsedBytes, pace.MoveRate, _isCompacting || asked.Compact, _compactions, _failure);
        // A running compaction may miss what was deleted since it began.
        if (asked.Compact && _isCompacting) _isCompactionQueued = true;
        else if (asked.Compact) Compact();
        if (asked != new UpkeepRequest()) ChangeLog.Add(Context.System, _log, Sender, asked, state);
        return state;
    }

    private void Compact()
    {
        _isCompacting = true;
        _isCompactionQueued = false;
        engine.CompactAsync().PipeTo(
            Self, success: () => new Compacted(""), failure: e => new Compacted(e.GetBaseException().Message));
    }

    private void Reply(Func<IWireMessage> answer)
    {
        try
        {
            Sender.Tell(answer());
        }
        catch (Exception e) when (e is StoreException or IOException)
        {
            Sender.Tell(new AdminRefused(e.Message));
        }
    }

    private sealed record Compacted(string Failure);
}
