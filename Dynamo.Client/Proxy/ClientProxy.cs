using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using Dynamo.Client.Startup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Calls;
using Dynamo.Core.Membership;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Client.Proxy;

/// <summary>
/// A local proxy for the cluster: takes <see cref="Call"/>s from its <see cref="SiteConnection"/> and sends each to a replica of its key, and to the next one on
/// failure (client-driven coordination, section 6.4 of the paper). It learns ring and members through ClusterClient from any contact, and tracks their
/// changes. Core/Calls makes the decisions.
/// </summary>
internal sealed class ClientProxy : UntypedActor, IWithTimers
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan IdleSweepInterval = TimeSpan.FromSeconds(1);
    private const int SweepsUntilIdle = 20;

    // Time for contacts to respond before their advertised addresses are looked up.
    private static readonly TimeSpan ContactDelay = TimeSpan.FromMilliseconds(300);

    // A starting node ignores requests for the directory. Its own client, such as HTTP's, repeats them this often.
    private static readonly TimeSpan OwnNodeInterval = TimeSpan.FromMilliseconds(100);

    // While the choice of a cluster waits for silent contacts, all are asked again this often.
    private static readonly TimeSpan ChoiceInterval = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan HedgeInterval = TimeSpan.FromMilliseconds(10);
    private readonly DynamoClientOptions _options;
    private readonly SiteConnection _completions;
    private readonly ClusterAccess _cluster;
    private readonly Router _router;
    private readonly IndexedSet<Call> _calls = new();
    private readonly Attempts _attempts;
    private readonly CallQueue _queue;
    private readonly HedgedReads _hedges;
    private readonly Outbox _outbox = new();
    private readonly HeldCalls _held = new();

    // Cached to avoid a delegate allocation per request.
    private readonly Func<NodeId, Backlog> _backlogOf;
    private readonly PoolStarvation _starvation;
    private readonly CertificateRenewal _renewal;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private TimeSpan _refreshInterval;
    private int _idleSweeps;
    private bool _isFlushQueued;
    private bool _isHedgeTimerSet;

    public ClientProxy(DynamoClientOptions options, Random random, SiteConnection completions)
    {
        _options = options;
        _completions = completions;
        _starvation = new PoolStarvation(completions.MayBlock);
        _queue = new CallQueue(options.MaxInFlight, options.AttemptTimeout / 2, random);
        _hedges = new HedgedReads(options);
        _cluster = new ClusterAccess((ExtendedActorSystem)Context.System, options, random, Self);
        _attempts = new Attempts(_cluster, _outbox, ReplyAddresses.Of(Context.System).NextCounterStart());
        _renewal = new CertificateRenewal(Context.System, _cluster, _attempts, options);
        _router = _cluster.Router;
        _backlogOf = _outbox.BacklogOf;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    public static Props Props(DynamoClientOptions options, Random random, SiteConnection completions) =>
        Akka.Actor.Props.Create(() => new ClientProxy(options, random, completions))
            .WithDispatcher(options.ProxyDispatcher ?? WireConfig.Dispatcher);

    protected override void PreStart()
    {
        _completions.Open();
        _cluster.Open(Context);
        Context.System.EventStream.Subscribe(Self, typeof(DeadLetter));
        Timers.StartPeriodicTimer("sweep", Due.Sweep, SweepInterval);
        RefreshEvery(_cluster.IsInsideContact ? OwnNodeInterval : _options.RefreshInterval);
        _cluster.AskDirectory(Now);
        if (_cluster.UsesTcp) Timers.StartPeriodicTimer("contacts", Due.Contacts, ContactDelay, _options.RefreshInterval);
    }

    // Runs at a restart too: the restarted proxy knows none of these calls, so nobody else would answer them.
    protected override void PostStop()
    {
        _renewal.Stop();
        _completions.Close();
        foreach (var call in _completions.TakeSubmitted().Union(_calls.All).ToArray())
        {
            call.EndWith(new DynamoUnavailableException($"the client stopped before a response arrived{call.Doubt}") { MayHaveTakenEffect = call.MayHaveTakenEffect });
            End(call);
        }
        _completions.Unblock();
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case CallsSubmitted: OnCallsSubmitted(); break;
            case ClientReplies replies: OnReplies(replies); break;
            case DeadLetter { Message: ClientBatch batch } unsent when unsent.Sender.Equals(Self): OnUnsent(batch); break;
            case DeadLetter { Message: DirectoryRequest unsent }:
                Release(held => ReferenceEquals(held.Check, unsent));
                break;
            case DeadLetter: break;
            case DisassociatedEvent lost: OnDisconnected(_cluster.AddressOf(lost.RemoteAddress)); break;
            case Flush:
                if (OnFlush()) return;
                break;
            case Due.Sweep: OnSweep(); break;
            case Due.Hedge: OnHedge(); break;
            case Due.Contacts: LookForContacts(); break;
            case Due.Choice: _cluster.AskForChoice(); break;
            case Due.Refresh: _cluster.AskDirectory(Now); break;
            case ClusterDirectory directory: OnDirectory(directory); break;
            case DirectoryUnchanged unchanged: OnUnchanged(unchanged, _cluster.AddressOf(Sender.Path.Address)); break;
            default: Unhandled(message); return;
        }
        EndTurn();
    }

    private void EndTurn()
    {
        BeginWaiting();
        _completions.Flush();
        if (_isFlushQueued || _outbox.Waiting == 0) return;
        // Defer the flush while the mailbox has messages, so that their requests join the same batches.
        _isFlushQueued = Context.HasMessages();
        if (_isFlushQueued) Self.Tell(Flush.Instance);
        else if (!OnFlush()) EndTurn();
    }

    // ---- calls

    private void OnCallsSubmitted()
    {
        LeaveIdle();
        var now = Now;
        foreach (var call in _completions.TakeSubmitted())
        {
            if (call.IsOver || call.Cancellation.IsCancellationRequested) continue;
            _calls.Add(call);
            call.Lane = _queue.LaneOf(call, _cluster.AwaitedBy(call.Request), now);
            _starvation.Ran(call.Made, now);
            if (now >= call.Deadline) End(call, Failures.Unsent(call, _queue.InFlight));
            else if (!call.IsFollowUp && call.Lane.Shedding.Shed(now) is { } shed) End(call, shed);
            else _queue.Add(call);
        }
    }

    private void BeginWaiting()
    {
        var now = Now;
        while (!_renewal.HoldsCalls && _queue.TryTake(now, out var call, out var isLate))
        {
            if (!_calls.Contains(call)) continue;
            // The type that the caller gets, so that the metrics have one outcome for all cancelled calls.
            if (call.Cancellation.IsCancellationRequested) End(call, new TaskCanceledException(null, null, call.Cancellation));
            else if (!isLate) Begin(call, _cluster.Directory!.Limits, now);
            else if (call.Refusal is { } refusal) EndOverloaded(call, refusal);
            // A long queue shows only that the application asks for much, so it starts no load shedding.
            else End(call, _router.IsAlone ? Failures.Alone(call) : Failures.Waited(call, _queue.InFlight));
        }
    }

    private void Begin(Call call, RequestLimits limits, TimeSpan now)
    {
        if (limits.Validate(call.Request) is { } reason)
        {
            End(call, DynamoBadRequestException.Of(reason));
            return;
        }
        if (_cluster.DeclineOf(call.Request) is { } declined)
        {
            call.EndWith(declined);
            End(call);
            return;
        }
        _queue.Began(call, now);
        var bucket = _cluster.OptionsOf(call.Request.Key);
        call.Steering = _options.AvoidsSlowNodes ? call.Request.SteeringIn(bucket) : null;
        if (SharingNode(call, bucket, now) is { } node) Send(call, node, call.BeginAt(node), isAgain: false, now);
        else Do(call, call.Route.Next(_router, now));
        if (!call.IsInFlight) return;
        if (call.Steering is not null) _attempts.Probe(call.Request.Key, _options.AttemptTimeout, now);
        _hedges.Began(call);
        if (_hedges.HasPending && !_isHedgeTimerSet) SetHedgeTimer();
    }

    private NodeId? SharingNode(Call call, BucketOptions bucket, TimeSpan now) => SharedRequests.Include(call.Request, bucket)
        ? _router.Sharing(call.Request.Key, bucket.Quorum.N, _backlogOf, _queue.SoonInFlight(call.Lane), now) : null;

    private void Do(Call call, CallStep step)
    {
        switch (step)
        {
            case CallStep.Send send: Send(call, send.Node, send.Timeout, send.IsAgain, Now); break;
            case CallStep.GiveUp { Why: CallFailure.Overloaded } end:
                _queue.Ended(call, isRefused: true);
                if (call.Open is not null || !_queue.TryRequeue(call, end.Refusal!)) EndOverloaded(call, end.Refusal!);
                break;
            case CallStep.GiveUp end:
                if (end.Why == CallFailure.NoAnswer) _cluster.Doubt(Now);
                End(call, Failures.Of(end, call, _options));
                break;
        }
    }

    // Each attempt is checked, because the directory may change between two of them.
    private void Send(Call call, NodeId node, TimeSpan timeout, bool isAgain, TimeSpan now)
    {
        if (!_cluster.IsChecked(node))
        {
            Hold(call, new CallStep.Send(node, timeout, isAgain));
            return;
        }
        var refusal = _cluster.WhyNoSiblings(call.Request);
        if (refusal is null)
        {
            _attempts.Send(call, node, timeout, isAgain, now);
            return;
        }
        _cluster.Doubt(now);
        End(call, isAgain ? Failures.Unclear(RequestFailed.Of(0, refusal)) : DynamoBadRequestException.Of(refusal));
    }

    private void Hold(Call call, CallStep.Send step)
    {
        // A node's own client gets no response that would end the wait.
        if (_cluster.IsInsideContact) Do(call, call.Route.NotSent(step.Node, _router, Now));
        else _held.Add(call, step, _cluster.Check);
    }

    private void ReleaseFor(NodeAddress address) =>
        Release(held => _router.AddressOf(held.Step.Node) == address || _cluster.IsChecked(held.Step.Node));

    private void Release(Predicate<HeldCall> filter)
    {
        foreach (var (call, step, _) in _held.Take(filter))
            Do(call, _cluster.IsChecked(step.Node) ? step : call.Route.NotSent(step.Node, _router, Now));
    }

    // False when a node has left the cluster since its requests were queued: they were queued again for others, to be sent now.
    private bool OnFlush()
    {
        _isFlushQueued = false;
        var unsent = _attempts.Flush(Now);
        unsent?.ForEach(OnUnsent);
        return unsent is null;
    }

    private void OnReplies(ClientReplies replies)
    {
        var now = Now;
        foreach (var reply in replies.Replies)
        {
            _router.Lags.Answered(reply.Id, now);
            if (reply is GetReply { HasMore: true } part) _attempts.Open.GetValueOrDefault(part.Id)?.Add(part);
            else if (_attempts.Close(reply.Id) is { } attempt) OnReply(attempt, Completed(reply, attempt), now);
        }
        _cluster.Seen(replies.StateHash, now);

        ClientReply Completed(ClientReply reply, Attempt attempt)
        {
            if (reply is EncodedReply encoded) reply = ReplyCodec.Decode(encoded);
            return reply is QueryReply page ? page with { ServedBy = (attempt.Node, replies.StateHash) } : attempt.Whole(reply);
        }
    }

    private void OnReply(Attempt attempt, ClientReply reply, TimeSpan now)
    {
        var isUninformed = _cluster.IsFromUninformedNode(reply, attempt.Call.Request);
        if ((isUninformed ? RefusalKind.NotStored : reply.Refusal()) is { } kind)
        {
            // A node that does not serve yet has failed, and requests that it refused together are one failure.
            if (kind != RefusalKind.WrongNode) _router.Reach.Heard(attempt.Node);
            var mayRetry = kind != RefusalKind.Overloaded || attempt.Call.Lane.Shedding.MayRetry(attempt.Call, now);
            Do(attempt.Call, attempt.Call.Route.Refused(attempt.Node, kind, ((RequestFailed)reply).Reason, _router, now, mayRetry));
            return;
        }
        if (Failures.IsWantOfAnswers(reply)) _cluster.Doubt(now);
        _router.Reach.Served(attempt.Node);
        _hedges.Answered(attempt.Call, now);
        attempt.Call.Lane.Shedding.Served(attempt.Call, now);
        if (reply is RequestFailed { MayBeWritten: false } refusal && attempt.Call.Route.MayBeDoneElsewhere) attempt.Call.EndWith(Failures.Unclear(refusal));
        else attempt.Call.EndWith(reply, attempt.Node);
        // The failure stays the call's outcome, unless another node responds in time.
        if (Failures.IsWantOfAnswers(reply) && attempt.Call.Route.AwaitsOthersThan(attempt.Node)) return;
        End(attempt.Call);
    }

    private void LookForContacts()
    {
        _cluster.LookForContacts();
        if (_cluster.Directory is not null) Timers.Cancel("contacts");
    }

    private void OnSweep()
    {
        var now = Now;
        _starvation.Swept(now);
        Release(held => held.Call.Route.IsDue(now));
        List<Call>? due = null;
        foreach (var call in _calls.All)
            if (call.IsInFlight ? call.Route.IsDue(now) : now >= call.Deadline) (due ??= []).Add(call);
        foreach (var call in due ?? [])
        {
            if (call.WaitsForSlowLinks(now) && _attempts.IsArriving(call, SlowTransfers.Of(Context.System)))
                call.Route.Postpone(now);
            else
                Do(call, call.Route.TimePassed(_router, now));
        }
        // A new cluster makes its ring within a second, and these wait for it.
        if (due is not null && _router.HasNoRing) _cluster.AskDirectory(now);
        _queue.Tick(now);
        _cluster.Probe(now);
        _renewal.Tick(now);
        if (_completions.Unblock()) OnCallsSubmitted();
        if (_calls.Count > 0 || _completions.HasBacklog) LeaveIdle();
        else if (++_idleSweeps == SweepsUntilIdle) Timers.StartPeriodicTimer("sweep", Due.Sweep, IdleSweepInterval);
        _starvation.ExpectSweep(now + (_idleSweeps < SweepsUntilIdle ? SweepInterval : IdleSweepInterval));
    }

    private void LeaveIdle()
    {
        if (_idleSweeps >= SweepsUntilIdle) Timers.StartPeriodicTimer("sweep", Due.Sweep, SweepInterval);
        _idleSweeps = 0;
    }

    private void OnHedge()
    {
        var now = Now;
        foreach (var call in _hedges.Take(_attempts.Open, now))
            if (call.Route.Hedge(_router, now) is { } step) Do(call, step);
        SetHedgeTimer();
    }

    private void SetHedgeTimer()
    {
        _isHedgeTimerSet = _hedges.HasPending;
        if (_isHedgeTimerSet) Timers.StartSingleTimer("hedge", Due.Hedge, HedgeInterval);
    }

    // A message that remoting could not send had no effect, so its requests go to another replica at once.
    private void OnUnsent(ClientBatch batch) => Reroute(batch.Requests.Select(request => request.Id));

    // The responses may be lost with the connection. A read has no effect, so it need not wait for its timeout.
    private void OnDisconnected(NodeAddress address)
    {
        _cluster.Disconnected(address);
        if (_router.NodeAt(address) is { } node) Reroute(_attempts.ReadsAt(node));
    }

    private void Reroute(IEnumerable<long> attemptIds)
    {
        foreach (var id in attemptIds)
        {
            if (_attempts.Close(id) is { } attempt) Do(attempt.Call, attempt.Call.Route.NotSent(attempt.Node, _router, Now));
        }
    }

    private void EndOverloaded(Call call, string refusal)
    {
        call.Lane.Shedding.Overloaded(refusal, Now);
        End(call, new DynamoOverloadedException(refusal));
    }

    private void End(Call call, Exception reason)
    {
        if (_cluster.Conflict is { } conflict && reason is DynamoUnavailableException or DynamoOverloadedException)
            reason = Failures.WithoutCluster(conflict, call);
        call.EndWith(_starvation.Explain(CertificateExpiry.Explain(Context.System, reason), call));
        End(call);
    }

    private void End(Call call)
    {
        _calls.Remove(call);
        _queue.Ended(call, isRefused: false);
        _attempts.Forget(call);
        _completions.End(call);
    }

    private void OnUnchanged(DirectoryUnchanged unchanged, NodeAddress from)
    {
        _cluster.Use(unchanged, from);
        _completions.Stranger = _cluster.Stranger;
        ReleaseFor(from);
    }

    private void OnDirectory(ClusterDirectory directory)
    {
        var former = _cluster.Directory;
        var isUsed = _cluster.TryUse(directory, _completions.VouchedId, Now);
        _completions.Stranger = _cluster.Stranger;
        if (directory.State.Members.TryGetValue(directory.Node, out var source)) ReleaseFor(source.Address);
        if (_cluster.IsUndecided && !Timers.IsTimerActive("choice")) Timers.StartSingleTimer("choice", Due.Choice, ChoiceInterval);
        if (_cluster.Conflict is { } conflict) _completions.Refused(conflict);
        if (!isUsed) return;
        _completions.Directory = directory;
        if (_cluster.IsInsideContact) _router.Home = _router.NodeAt(_options.Contacts[0]);
        RefreshEvery(DirectoryQuestions.IntervalFor(directory.State, _options.RefreshInterval));
        if (former is null) _completions.Connected();
        else if (former.State.Header.FoundingId != directory.State.Header.FoundingId) EndPauses();
        _queue.Open(Now);
        _log.Debug("node {0} sent the directory: {1} members, ring epoch {2}", directory.Node, directory.State.Members.Count, directory.State.Ring.Epoch);
    }

    private void EndPauses()
    {
        foreach (var call in _calls.All)
            if (call.IsInFlight) call.Route.EndPause(Now);
    }

    private void RefreshEvery(TimeSpan interval)
    {
        if (interval == _refreshInterval) return;
        _refreshInterval = interval;
        Timers.StartPeriodicTimer("refresh", Due.Refresh, interval);
    }

    private sealed record Flush
    {
        public static readonly Flush Instance = new();
    }

    /// <summary>Timer messages.</summary>
    private enum Due
    {
        Sweep,
        Refresh,
        Contacts,
        Choice,
        Hedge,
    }
}
