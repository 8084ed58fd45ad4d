using Akka.Actor;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Actors.Feeds;

/// <summary>
/// Serves feed consumers: their polls of this node's indexes, and their reads of the listed keys. It relays both to
/// other members, and keeps nothing between requests (docs/decisions/feeds-and-indexes.md).
/// </summary>
internal sealed class FeedActor : UntypedActor, IWithTimers
{
    private const int RelayBytes = 2048;

    // Rows gather for this long, and the other replicas get their writes, before a waiting poll is answered.
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(15);

    private readonly DynamoSettings _settings;
    private readonly IStorageEngine _engine;
    private readonly FeedReadQueue _reads;
    private readonly FeedRetention _retention;
    private readonly WaitingPolls _waiting;
    private readonly ExpiryClock _clock = new(Context.System.Scheduler);
    private readonly InFlightBudget _memory = InFlightBudget.Of(Context.System);
    private ClusterView _view;
    private FeedPolls _polls;

    public FeedActor(DynamoSettings settings, IStorageEngine engine, IActorRef replica)
    {
        var self = Self;
        (_settings, _engine, _retention) = (settings, engine, new FeedRetention(engine));
        _view = new ClusterView(settings.Node.Id, ClusterState.Empty, []);
        _polls = new FeedPolls(settings, engine, _view, _retention, _clock);
        var majorities = new MajorityReads(settings, engine, Context.System, replica);
        _reads = new FeedReadQueue(settings, majorities, _clock, Context) { View = _view };
        _waiting = new WaitingPolls(_memory, () => self.Tell(Signal.Changed, ActorRefs.NoSender));
        engine.Feeds.Watch(_waiting.Changed);
    }

    private enum Signal { Changed, Lingered, WaitOver }

    public ITimerScheduler Timers { get; set; } = null!;

    private static long MonotonicMs => (long)Context.System.Scheduler.MonotonicClock.TotalMilliseconds;

    private FeedRefused NoMemory => FeedRefusals.NoMemory(_view.Self);

    public static Props Props(DynamoSettings settings, IStorageEngine engine, IActorRef replica) =>
        Akka.Actor.Props.Create(() => new FeedActor(settings, engine, replica));

    protected override void PostStop()
    {
        _waiting.Dispose();
        _reads.Dispose();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case FeedRequest request when RefusalOf(request, Sender) is { } refusal: Sender.Tell(refusal); break;
            case FeedRequest request when request.Member != _view.Self: Relay(request); break;
            case FeedPoll { WaitMs: > 0 } poll:
                Wait(new(poll, Sender, MonotonicMs + Math.Min(poll.WaitMs, FeedPoll.MaxWaitMs)));
                LingerOnce();
                break;
            case FeedPoll poll: Sender.Tell(Answer(poll)); break;
            case FeedRenewal renewal: Sender.Tell(_polls.Answer(renewal, MonotonicMs)); break;
            case FeedRead read: _reads.Add(read, Sender); break;
            case FeedReadQueue.Ended ended: _reads.Take(ended); break;
            case Signal.Changed: LingerOnce(); break;
            case Signal.Lingered or Signal.WaitOver: AnswerWaiting(); break;
            case FeedsAged aged: _retention.Use(aged); break;
            case ViewChanged changed:
                _clock.Use(changed);
                _reads.View = _view = changed.View;
                _polls = new FeedPolls(_settings, _engine, _view, _retention, _clock);
                break;
            case FeedsRequest:
                Sender.Tell(new FeedsReport([.. _engine.Feeds.All.Select(feed =>
                    new IndexReport(feed.Key, feed.Value.IsBuilt, feed.Value.Tombstones))]));
                break;
            default: Unhandled(message); break;
        }
    }

    private FeedRefused? RefusalOf(FeedRequest request, IActorRef consumer) =>
        FeedRefusals.Of(request, consumer, _view, _settings);

    private void Relay(FeedRequest request)
    {
        var (member, lease) = (request.Member, _memory.Open());
        var silent = new FeedRefused($"node {member} does not respond to node {_view.Self}");
        if (!_view.IsHealthy(member) || !lease.TryAdmit(RelayBytes))
        {
            Sender.Tell(_view.IsHealthy(member) ? NoMemory : silent);
            return;
        }
        var timeout = request is FeedPoll poll
            ? TimeSpan.FromMilliseconds(Math.Min(poll.WaitMs, FeedPoll.MaxWaitMs)) + _settings.Request.ReplicaTimeout
            : _settings.Request.Timeout;
        var target = NodePaths.Of(Context.System, member, _view.AddressOf(member)!.Value, NodePaths.Feeds);
        HoldingAsync(lease, target.Ask<object>(request, timeout)).PipeTo(Sender, failure: _ => silent);
    }

    private void LingerOnce()
    {
        if (!_waiting.IsEmpty && !Timers.IsTimerActive(Signal.Lingered))
            Timers.StartSingleTimer(Signal.Lingered, Signal.Lingered, Linger);
    }

    private void Wait(WaitingPolls.Waiting waiting)
    {
        if (!_waiting.TryAdd(waiting)) waiting.Consumer.Tell(NoMemory);
    }

    private void AnswerWaiting()
    {
        var nowMs = MonotonicMs;
        foreach (var waiting in _waiting.TakeDue(nowMs))
        {
            if (waiting.HasLeft) continue;
            var response = RefusalOf(waiting.Poll, waiting.Consumer) ?? Answer(waiting.Poll);
            if (nowMs < waiting.DueMs && response is FeedPolled { Report.Page: { Rows.IsEmpty: true, IsEnd: true } page })
                Wait(waiting with { Poll = waiting.Poll with { From = page.To }, IsNew = false });
            else
                waiting.Consumer.Tell(response);
        }
        if (_waiting.IsEmpty) return;
        Timers.StartSingleTimer(
            Signal.WaitOver, Signal.WaitOver, TimeSpan.FromMilliseconds(_waiting.NextDueMs - nowMs) + Linger);
    }

    private IWireMessage Answer(FeedPoll poll)
    {
        try
        {
            return _polls.Answer(poll, MonotonicMs);
        }
        catch (StoreException e)
        {
            return FeedRefusals.Unreadable(_view.Self, e);
        }
    }

    private static async Task<T> HoldingAsync<T>(InFlightBudget.Lease lease, Task<T> work)
    {
        using (lease) return await work;
    }
}
