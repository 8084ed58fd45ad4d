using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Background;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Background;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Quorum;
using Dynamo.Core.Requests;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// Coordinates gets and puts (sections 4.5 and 4.6 of the paper). Dynamo.Core/Requests makes the decisions; this actor admits requests, routes
/// answers to the requests they belong to, and has the effects carried out. Outgoing messages are batched until a flush.
/// </summary>
public sealed class CoordinatorActor : UntypedActor, IWithTimers
{
    // So few requests are no load: when they take long, it is not for each other.
    private const int LeastInFlight = 16;

    // See LargePuts.
    private const long LargeBytesPerProcessor = 512 << 10;
    private const string HeldTimer = "held";
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(100);

    // The interval that PaceController is tuned for.
    private static readonly TimeSpan PaceInterval = TimeSpan.FromSeconds(1);
    private readonly TurnClock _clock = new(Context.System.Scheduler);
    private readonly ContextToken _contexts;
    private readonly RequestChecks _checks;
    private readonly Intake _intake;
    private readonly ReplicaAsks _asks;
    private readonly Replies _replies;
    private readonly Relays _relays;
    private readonly Listings _listings;
    private readonly EffectRunner _runner;
    private readonly PutGathering _gathering;
    private readonly PutGroups _groups;
    private readonly IndexedSet<Pending> _pending = new();
    private readonly Effects _effects = new();
    private readonly PaceController _foreground;
    private readonly Capacity _capacity;
    private readonly LargePuts _largePuts = new(Environment.ProcessorCount * LargeBytesPerProcessor);
    private readonly RequestAdmission _admission;
    private readonly BackgroundPace _pace;
    private readonly RequestMeter _meter;
    private ClusterView _view;
    private ClusterView _nextView;
    private ulong _stateHash;
    private bool _isFlushQueued;
    private TimeSpan _awakeAt;

    // Requests of the current batch that were taken up, the one in hand included; the rest were not begun.
    private int _admitted;

    // The request that is worked on now.
    private Pending? _inHand;

    public CoordinatorActor(DynamoSettings settings, IActorRef replica, IActorRef hints, BackgroundPace pace, PeerTraffic traffic, RequestMeter meter)
    {
        _contexts = new ContextToken(settings.Cluster.Secret.AsSpan());
        _checks = new RequestChecks(settings, _contexts);
        var frameBytes = Context.System.Settings.Config.GetByteSize(AgreedSettings.FrameSize, null) ?? 0;
        _intake = new Intake(settings, _checks, _clock, (int)frameBytes - DynamoSettings.MessageOverhead);
        _asks = new ReplicaAsks(settings, Context.System, Self, replica, hints, traffic);
        _replies = new Replies(settings, _contexts, _clock, meter);
        _pace = pace;
        _meter = meter;
        _foreground = new PaceController(pace.Target);
        _capacity = new Capacity(Math.Min(LeastInFlight, settings.Limits.InFlight), settings.Limits.InFlight, settings.Limits.InFlight, settings.Request.ReplicaTimeout);
        _relays = new Relays(settings.Node.Id, _asks, _replies, Self, ReplyAddresses.Of(Context.System));
        _listings = new Listings(settings, _checks, _asks, Self, _clock.Expiry);
        var (recentWrites, lastWrites) = (new RecentWrites(), new LastWrites());
        _gathering = new PutGathering(_checks);
        _groups = new PutGroups(_checks, _asks, recentWrites, lastWrites, _pending);
        _admission = new RequestAdmission(_checks, recentWrites, _replies, _capacity, _largePuts, _relays, _listings, _gathering);
        _runner = new EffectRunner(
            settings, Self, _checks, _asks, _replies, _relays, recentWrites, lastWrites, _pending, _groups, _foreground, _capacity, _largePuts, meter, Context.GetLogger());
        _view = _nextView = new ClusterView(settings.Node.Id, ClusterState.Empty, []);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => _clock.Now;

    public static Props Props(DynamoSettings settings, IActorRef replica, IActorRef hints, BackgroundPace pace, PeerTraffic traffic, RequestMeter meter) =>
        Akka.Actor.Props.Create(() => new CoordinatorActor(settings, replica, hints, pace, traffic, meter));

    protected override void PreStart()
    {
        _awakeAt = Now;
        Timers.StartPeriodicTimer("sweep", Sweep.Instance, SweepInterval);
        Timers.StartPeriodicTimer("pace", PaceTick.Instance, PaceInterval);
    }

    // The restarted actor knows nothing of these requests, and their clients would wait for the full timeout. The request that caused the failure is left
    // to time out: sent to another node at once, it may make that node fail too.
    protected override void PreRestart(Exception reason, object message)
    {
        foreach (var pending in _pending.All.Where(pending => pending != _inHand && !pending.Coordination.IsReplied))
            foreach (var request in pending.Requests) _replies.AddLost(pending.Client, request, isBegun: true);
        if (message is ClientBatch batch)
            foreach (var request in _gathering.All.Concat(batch.Requests.Skip(_admitted))) _replies.AddLost(Sender, request, isBegun: false);
        foreach (var put in _admission.Waiting) _replies.AddLost(put.Client, put.Request, isBegun: false);
        _relays.Lose();
        _replies.Flush(_stateHash, Self);
        base.PreRestart(reason, message);
    }

    protected override void PostStop()
    {
        _contexts.Dispose();
        _asks.Dispose();
    }

    protected override void OnReceive(object message)
    {
        _clock.BeginTurn();
        switch (message)
        {
            case ClientBatch batch: Admit(batch); break;
            case MintsNamed named: OnNamed(named); break;
            case MintsCame came: OnMints(came); break;
            case WritesCame came: OnWrites(came); break;
            case ReadsCame came: OnReads(came); break;
            case SetCame came: OnRead(came.Purpose, came.Answer, came.IsLate, Now); break;
            case ConditionRead read: OnConditionRead(read); break;
            case ClientReplies relayed: _relays.Take(relayed); break;
            case Listed listed: OnListed(listed); break;
            case Flush: OnFlush(); return;
            case Sweep: OnSweep(); break;
            case PaceTick: OnPaceTick(); return;
            case ViewChanged changed: OnView(changed); return;
            case DrainRequest drain:
                _admission.IsDraining = drain.IsOn;
                Sender.Tell(new DrainState(drain.IsOn, _pending.All.Sum(pending => pending.Count) + _admission.Waiting.Count + _relays.Count + _listings.Count, HintsHeld: 0));
                return;
            default: Unhandled(message); return;
        }
        FlushSoon();
    }

    // What is in the mailbox joins the same batches. If nothing is, the turn for a message would only delay them.
    private void FlushSoon()
    {
        if (_isFlushQueued) return;
        _isFlushQueued = ((ActorCell)Context).HasMessages;
        if (_isFlushQueued) Self.Tell(Flush.Instance);
        else OnFlush();
    }

    private void OnView(ViewChanged changed)
    {
        _groups.SplitAll();
        (_view, _stateHash) = (changed.View, changed.StateHash);
        _nextView = _view with { IsReversed = true };
        _clock.Expiry.Use(changed);
        _asks.Use(changed.View);
        _runner.Use(changed.View);
    }

    private void OnFlush()
    {
        _isFlushQueued = false;
        var now = Now;
        while (!_view.IsInDoubt && _admission.TryTakeWaiting(now, out var put)) Begin(put.Request, put.Client, put.Came);
        // The next requests wait for other replicas first, and what was held back for those goes with them.
        (_view, _nextView) = (_nextView, _view);
        // What is held back goes with a later flush; this is for when none comes.
        if ((!_asks.Flush(now) || _admission.Waiting.Count > 0) && !Timers.IsTimerActive(HeldTimer)) Timers.StartSingleTimer(HeldTimer, Flush.Instance, ReplicaAsks.Patience);
        _replies.Flush(_stateHash, Self);
    }

    private void OnSweep()
    {
        var now = Now;
        NoteAwake(now);
        _relays.Sweep(now);
        _asks.TimePassed(now);
        _capacity.Tick(now);
        _groups.SplitAll();
        foreach (var pending in _pending.All)
        {
            _inHand = pending;
            pending.Coordination.TimePassed(now, _effects);
            Run(pending, now);
        }
    }

    private void OnPaceTick()
    {
        _pace.Publish(_foreground.Tick(_pace.MeasureProcessors()));
        _meter.Load = new CoordinatorLoad(_admission.InFlight, _capacity.Limit, _asks.Queues());
    }

    // Requests that waited in sockets while the node stood still come before the gossiper's word of it, which ends the doubt.
    private void NoteAwake(TimeSpan now)
    {
        if (now - _awakeAt >= Readmission.LeastAbsence) (_view, _nextView) = (_view with { IsInDoubt = true }, _nextView with { IsInDoubt = true });
        _awakeAt = now;
    }

    // ---- incoming requests

    private void Admit(ClientBatch batch)
    {
        foreach (var request in batch.Requests)
            if (request is PutRequest put) _runner.Expect(put);
        var now = Now;
        NoteAwake(now);
        var client = Sender;
        for (_admitted = 0; _admitted < batch.Requests.Length;)
        {
            var request = batch.Requests[_admitted++];
            if (_admission.MayBegin(request, client, _view, now) && !_gathering.TryAdd(request, _view)) Begin(request, client, now);
        }
        while (_gathering.Take() is { } puts)
        {
            if (puts.Length > 1 && _intake.BeginTogether(puts, client, now, _view, _effects) is { } leader) Follow(leader);
            else foreach (var put in puts) Begin(put, client, now);
        }
    }

    private void Begin(ClientRequest request, IActorRef client, TimeSpan came)
    {
        try
        {
            if (request is ListRequest list) _listings.Begin(list, client, _view);
            else Follow(_intake.Begin(request, client, came, _view, _effects));
        }
        catch (BadQuorumException e)
        {
            _admission.Refuse(client, request, new RequestFailed(request.Id, FailureKind.BadRequest, e.Message));
        }
        catch (BadContextException e)
        {
            _admission.Refuse(client, request, new RequestFailed(request.Id, FailureKind.BadContext, e.Message));
        }
    }

    private void OnListed(Listed listed)
    {
        _listings.Ended(listed);
        _replies.Add(listed.Client, listed.Reply);
    }

    private void OnConditionRead(ConditionRead read)
    {
        var (check, found) = read;
        // A second delivery may have been admitted while the first was still reading.
        if (check.Request is PutRequest { Terms.Operation: not null } update && _admission.IsRepeated(update)) return;
        if (_view.Ring.IsNone)
        {
            // The actor was restarted, and has not been told of the cluster yet.
            _replies.AddLost(check.Client, check.Request, isBegun: false);
            return;
        }
        try
        {
            if (_intake.BeginChecked(check, found, _view, _effects, out var failed) is { } put) Follow(put);
            else _replies.Add(check, failed!);
        }
        catch (Exception e) when (e is BadQuorumException or BadContextException)
        {
            // The bucket was changed meanwhile.
            _replies.Add(check.Client, new RequestFailed(check.Request.Id, FailureKind.BadRequest, e.Message));
        }
    }

    private void Follow(Pending pending)
    {
        _inHand = pending;
        _runner.Begin(pending, _effects, Now);
        _inHand = null;
    }

    // ---- answers. A request that is not pending is finished, or belongs to this actor before a restart.

    private void OnNamed(MintsNamed named)
    {
        var now = Now;
        foreach (var (purpose, i) in _groups.TakersOf(named.Batch.Purposes, (group, first) => group.TryTake(named.Applied, first)))
        {
            if (purpose.Asker is not PendingPut put || !TryTakeUp(put)) continue;
            put.Coordination.Named(named.Applied[i], named.Batch.Items[i].MaySpreadEarly, _checks.OptionsOf(_view, put.Request), _view, _effects);
            Run(put, now);
        }
    }

    private void OnMints(MintsCame came)
    {
        var now = Now;
        var purposes = _asks.Complete(came.Batch, came.Minted is not null);
        var mayHaveCommitted = came.Failure?.GetBaseException() is StoreException { MayHaveCommitted: true };
        foreach (var (purpose, i) in _groups.TakersOf(purposes, (group, first) => came.Minted is { } all && group.TryTake(all.Applied, first)))
        {
            if (purpose.Asker is not PendingPut put) continue;
            purpose.Answered(isFailed: came.Minted is null);
            if (!TryTakeUp(put)) continue;
            if (came.Minted is { } minted) put.Coordination.Minted(minted.Applied[i], minted.Synced, _checks.OptionsOf(_view, put.Request), _view, _effects);
            else put.Coordination.NotMinted(came.Failure!.Message, came.Failure is AskTimeoutException, _effects, mayHaveCommitted);
            Run(put, now);
        }
    }

    private void OnWrites(WritesCame came)
    {
        var now = Now;
        var purposes = _asks.Complete(came.Batch, came.Answers is not null);
        foreach (var (purpose, i) in _groups.TakersOf(purposes, (group, first) => came.Answers?.AreTakenAlike(first, group.Requests.Length) == true))
            OnWrite(purpose, came.Answers?.Outcomes[i] ?? WriteOutcome.Refused, came.Answers?.KeptMsOf(i), came.IsLate, now);
    }

    private void OnWrite(Purpose purpose, WriteOutcome outcome, long? keptMs, bool isLate, TimeSpan now)
    {
        switch (purpose.Asker)
        {
            case PendingPut put:
                purpose.Answered(isFailed: outcome == WriteOutcome.Refused);
                if (!TryTakeUp(put)) break;
                if (outcome == WriteOutcome.Refused) put.Coordination.Failed(purpose.Place, isLate, now, _view, _effects);
                else put.Coordination.StoredAt(purpose.Place, outcome == WriteOutcome.Synced, _effects, keptMs);
                Run(put, now);
                break;
            case Purpose.Incoming incoming:
                _inHand = incoming.Put;
                incoming.Put.Coordination.IncomingAnswered(incoming.Node, isTaken: outcome != WriteOutcome.Refused, _effects);
                Run(incoming.Put, now);
                break;
            case Purpose.Slices slices:
                if (slices.Answered(outcome) is { } whole) OnWrite(slices.Of, whole, keptMs: null, isLate, now);
                break;
        }
    }

    private void OnReads(ReadsCame came)
    {
        var now = Now;
        var purposes = _asks.Complete(came.Batch, came.Answers is not null);
        for (var i = 0; i < purposes.Length; i++) OnRead(purposes[i], came.Answers?.Answers[i] ?? ReadAnswer.Failed, came.IsLate, now);
    }

    private void OnRead(Purpose purpose, ReadAnswer answer, bool isLate, TimeSpan now)
    {
        if (purpose.Asker is not PendingGet get) return;
        purpose.Answered(answer.IsFailed);
        if (!TryTakeUp(get)) return;
        if (_runner.IsOvertaken(get)) get.Coordination.Overtaken(_effects);
        else if (answer.IsFailed) get.Coordination.Failed(purpose.Place, isLate, now, _view, _effects);
        else if (answer.Set is { } set) get.Coordination.AnsweredWhole(purpose.Place, set, _effects);
        else get.Coordination.AnsweredDigest(purpose.Place, answer.Digest, now, _view, _effects);
        Run(get, now);
    }

    private bool TryTakeUp(Pending request)
    {
        if (!_pending.Contains(request)) return false;
        _inHand = request;
        return true;
    }

    private void Run(Pending pending, TimeSpan now)
    {
        _runner.Run(pending, _effects, now);
        _inHand = null;
    }
}
