using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Coordinator;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Feeds;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Actors.Feeds;

/// <summary>
/// Serves feed consumers: their polls of this node's indexes, and their reads of the listed keys. It relays both to
/// other members, and keeps nothing between requests (docs/decisions/feed.md).
/// </summary>
internal sealed class FeedActor : UntypedActor, IWithTimers
{
    private const long MaxBacklogBytes = 8 << 20;
    private const int RelayBytes = 2048;

    // Rows gather for this long, and the other replicas get their writes, before a waiting poll is answered.
    private static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(15);

    private readonly DynamoSettings _settings;
    private readonly IStorageEngine _engine;
    private readonly FeedReads _reads;
    private readonly FeedRetention _retention;
    private readonly WaitingPolls _waiting;
    private readonly ContextToken _tokens;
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
        _reads = new FeedReads(settings, engine, Context.System, replica);
        _tokens = new ContextToken(settings.Cluster.Secret.AsSpan());
        _waiting = new WaitingPolls(_memory, () => self.Tell(Signal.Changed, ActorRefs.NoSender));
        engine.Feeds.Watch(_waiting.Changed);
    }

    private enum Signal { Changed, Lingered, WaitOver }

    public ITimerScheduler Timers { get; set; } = null!;

    private static long MonotonicMs => (long)Context.System.Scheduler.MonotonicClock.TotalMilliseconds;

    private FeedRefused NoMemory => new($"node {_view.Self}: {InFlightBudget.Refusal}");

    public static Props Props(DynamoSettings settings, IStorageEngine engine, IActorRef replica) =>
        Akka.Actor.Props.Create(() => new FeedActor(settings, engine, replica));

    protected override void PostStop()
    {
        _waiting.Dispose();
        _tokens.Dispose();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case FeedRequest request when RefusalOf(request, Sender) is { } refusal: Sender.Tell(refusal); break;
            case FeedRequest request when request.Member != _view.Self: Relay(request); break;
            case FeedPoll { WaitMs: > 0 } poll:
                Wait(new(poll, Sender, MonotonicMs + Math.Min(poll.WaitMs, FeedPoll.MaxWaitMs), IsNew: true));
                LingerOnce();
                break;
            case FeedPoll poll: Sender.Tell(Answer(poll)); break;
            case FeedRead read: Read(read); break;
            case Settled settled: Sender.Tell(StatesOf(settled)); break;
            case ReadFailed failed: Sender.Tell(new FeedRefused(failed.Reason)); break;
            case Signal.Changed: LingerOnce(); break;
            case Signal.Lingered or Signal.WaitOver: AnswerWaiting(); break;
            case FeedsAged aged: _retention.Use(aged); break;
            case ViewChanged changed:
                _clock.Use(changed);
                _polls = new FeedPolls(_settings, _engine, _view = changed.View, _retention, _clock);
                break;
            case FeedsRequest:
                Sender.Tell(new FeedsReport(
                    [.. _engine.Feeds.All.Select(feed => new IndexReport(feed.Key, feed.Value.IsBuilt, feed.Value.Tombstones))]));
                break;
            default: Unhandled(message); break;
        }
    }

    private FeedRefused? RefusalOf(FeedRequest request, IActorRef consumer)
    {
        var (site, bucket) = (new SiteCompleteness(_settings.Cluster.Name, _view.State), request.Bucket);
        var invalid = StorageKey.WhyNotBucket(bucket) ?? site.WhyElsewhere(bucket) ?? request switch
        {
            FeedPoll poll => _settings.Limits.Requests.ValidatePrefix(poll.Prefix.Length)?.Reason,
            FeedRead { Keys: var keys } when keys.IsEmpty || keys.Any(key => key.Bucket != bucket) =>
                "a feed's read must name keys of its bucket",
            _ => null,
        };
        return invalid is not null ? new(invalid, IsFinal: true)
            : _view.Ring.IsNone ? new($"node {_view.Self} has no ring yet")
            : _view.IsInDoubt ? new($"node {_view.Self} may have been removed and is confirming its membership")
            : !site.Links.IsEmpty && site.RefusesReadsOf(bucket) ? new($"{site.WhySeeding}")
            : ClientBacklog.Of(consumer) > MaxBacklogBytes ? new("this client reads its responses too slowly")
            : null;
    }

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
            var response = RefusalOf(waiting.Poll, waiting.Consumer) ?? Answer(waiting.Poll);
            if (nowMs < waiting.DueMs && response is FeedPolled { Report.Page: { Rows.IsEmpty: true, IsEnd: true } page })
                Wait(waiting with { Poll = waiting.Poll with { From = page.To }, IsNew = false });
            else
                waiting.Consumer.Tell(response);
        }
        if (_waiting.IsEmpty) return;
        Timers.StartSingleTimer(Signal.WaitOver, Signal.WaitOver, TimeSpan.FromMilliseconds(_waiting.NextDueMs - nowMs) + Linger);
    }

    private IWireMessage Answer(FeedPoll poll)
    {
        try
        {
            return _polls.Answer(poll, MonotonicMs);
        }
        catch (StoreException e)
        {
            return Unreadable(e);
        }
    }

    private void Read(FeedRead request)
    {
        try
        {
            var ((reads, bytes), lease, consumer, view) = (_reads.Begin(request, _view), _memory.Open(), Sender, _view);
            // The own records, and the response.
            if (!lease.TryAdmit(2 * bytes)) consumer.Tell(NoMemory);
            else HoldingAsync(lease, _reads.SettleAsync(reads, view))
                .PipeTo(Self, consumer, ended => new Settled(request, view, ended), e => new ReadFailed(e.Message));
        }
        catch (StoreException e)
        {
            Sender.Tell(Unreadable(e));
        }
    }

    private IWireMessage StatesOf(Settled settled)
    {
        var (request, view, reads) = settled;
        // The new owners may have copied a partition before the write-back arrived.
        if (LayoutOf(view) != LayoutOf(_view)) return new FeedRefused("the ring or N has changed during a read");
        if (reads[0].Shortfall is var (step, needed, had))
        {
            return new FeedRefused($"{had} of the {needed} primaries needed for partition {view.Ring.PartitionOf(reads[0].Key.Token)} "
                + (step == ReplicaStep.Write ? "took a write" : $"are complete and respond to node {view.Self}"));
        }
        var (rules, nowMs) = (view.State.OptionsOf(request.Bucket, _settings.Bucket).Quorum, _clock.NowMs);
        var majority = (rules.N / 2) + 1;
        var isSettled = majority >= UnsettledUpdates.Settling(rules) && view.State.Ring.IsSettled;
        var (states, room) = (ImmutableArray.CreateBuilder<FeedState>(), new ByteBudget(2 * PageRoom.MaxBytes));
        foreach (var read in reads.TakeWhile(read => read.IsSettled))
        {
            var got = Replies.GotOf(read.Key, new(read.Merged, majority), isSettled, _tokens, nowMs);
            var bytes = Replies.SizeOf(got);
            if (!room.TryTake(bytes)) break;
            // After a change there may be fewer parts. The consumer sees another state then, and starts again.
            if (bytes > RecordSizes.SliceBytes) got = Replies.PartsOf(got).Where((_, part) => part <= request.Part).Last();
            states.Add(new FeedState(MajorityRead.StateOf(read.Key, read.Merged, nowMs), got));
        }
        NodeMetrics.FeedReads.Add(states.Count);
        return new FeedStates(states.DrainToImmutable());

        ulong LayoutOf(ClusterView of) => FeedLayout.Of(of.State, request.Bucket, _settings.Bucket).Id;
    }

    private FeedRefused Unreadable(StoreException cause) => new($"node {_view.Self} cannot read its store: {cause.Message}");

    private static async Task<T> HoldingAsync<T>(InFlightBudget.Lease lease, Task<T> work)
    {
        using (lease) return await work;
    }

    private sealed record Settled(FeedRead Request, ClusterView View, List<MajorityRead> Reads);

    private sealed record ReadFailed(string Reason);
}
