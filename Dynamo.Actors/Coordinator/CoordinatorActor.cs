using Akka.Actor;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Storage;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Buckets;
using Dynamo.Core.Gossip;
using Dynamo.Core.Replicas;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// Coordinates requests (sections 4.5 and 4.6 of the paper). The actor admits each request and starts a
/// <see cref="QuorumGet"/> or <see cref="QuorumPut"/>. Their asks and replies leave in batches, at the next flush.
/// </summary>
internal sealed class CoordinatorActor : UntypedActor, IWithTimers
{
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(100);
    private readonly RequestContext _context;
    private readonly LinearizableRequests _linearizable;
    private readonly RecentClients _clients = RecentClients.Of(Context.System);
    private readonly int _index;
    private ClusterView _alternateView;
    private ulong _stateHash;
    private TimeSpan _awakeAt;
    private bool _isFlushQueued;

    // Requests taken from the current ClientBatch, including the one being admitted.
    private int _taken;

    public CoordinatorActor(NodeServices node, int index)
    {
        _context = new RequestContext(node, Context);
        _linearizable = new LinearizableRequests(_context);
        (_index, _alternateView, _awakeAt) = (index, _context.View, _context.Now);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="index">Among the node's coordinators, from 0.</param>
    public static Props Props(NodeServices node, int index = 0) =>
        Akka.Actor.Props.Create(() => new CoordinatorActor(node, index));

    protected override void PreStart() => Timers.StartPeriodicTimer(nameof(Sweep), new Sweep(), SweepInterval);

    protected override void PostStop() => _context.Dispose();

    protected override void OnReceive(object message)
    {
        _context.BeginTurn();
        switch (message)
        {
            case ClientBatch batch: Admit(batch); break;
            case AdoptRequest adopt: Admit(new ClientBatch([adopt])); break;
            case DotsAssigned assigned: _context.Replicas.Take(assigned); break;
            case StepsApplied applied: _context.Replicas.Steps.Take(applied); break;
            case AskCompleted completed: _context.Asks.Take(completed); break;
            case Sweep: OnSweep(); break;
            case Flush: OnFlush(); return;
            case ViewChanged changed: OnView(changed); return;
            case CountInFlight: Sender.Tell(OpenRequests()); return;
            default: Unhandled(message); return;
        }
        // The flush queues behind the mailbox, so that the messages already there join the same batches.
        if (!_isFlushQueued) Self.Tell(new Flush());
        _isFlushQueued = true;
    }

    // Spares clients their timeout. The request that caused the failure gets no reply: an immediate retry could
    // make the next node fail too.
    protected override void PreRestart(Exception reason, object message)
    {
        var (admission, replies) = (_context.Admission, _context.Replies);
        var open = _context.Quorums.All.Where(quorum => quorum != _context.Current && !quorum.Coordination.IsReplied);
        foreach (var call in open.Select(quorum => quorum.Call).Concat(admission.Delegated))
            replies.AddLost(call.Client, call.Request, isBegun: true);
        foreach (var call in admission.Waiting.Concat(admission.Deferred).Concat(admission.HeavyKeys.Waiting)
            .Concat(_context.Memory.Waiting).Concat(_linearizable.Waiting))
            replies.AddLost(call.Client, call.Request, isBegun: false);
        foreach (var request in (message as ClientBatch)?.Requests.Skip(_taken) ?? [])
            replies.AddLost(Sender, request, isBegun: false);
        replies.Flush(_stateHash, Self);
        base.PreRestart(reason, message);
    }

    private void Admit(ClientBatch batch)
    {
        // Admission counts the large puts from here on.
        using var frame = batch.Frame;
        _context.Node.Routing.Received(_index, batch);
        _clients.Heard(Sender, _context.Now);
        DetectPause();
        for (_taken = 0; _taken < batch.Requests.Length;)
            if (_context.Admission.Admit(batch.Requests[_taken++], Sender) is { } call) Start(call);
    }

    private void Start(ClientCall call)
    {
        try
        {
            switch (call.Request)
            {
                case { RequiresLinearizable: true } when _linearizable.TryRefuseOrdinary(call): break;
                case GetRequest or PutRequest or QueryRequest when _linearizable.TryRefuseAfterLoss(call): break;
                case GetRequest or PutRequest or AdoptRequest when _linearizable.TryStart(call): break;
                case PutRequest: QuorumPut.Start(_context, call); break;
                case QueryRequest or ListRequest: ProvenPage.Start(_context, call); break;
                case GetPageRequest: GetPage.Start(_context, call); break;
                case PutPageRequest: PutPage.Start(_context, call); break;
                default: QuorumGet.Start(_context, call); break;
            }
        }
        catch (BadQuorumException e)
        {
            _context.Admission.Reject(call, e);
        }
        catch (BadContextException e)
        {
            _context.Admission.Reject(call, FailureKind.BadContext, e.Message);
        }
    }

    private void OnFlush()
    {
        _isFlushQueued = false;
        while (_context.Admission.TakeWaiting() is { } call) Start(call);
        _linearizable.Resume();
        QuorumGet.AskOverdueSpares(_context);
        _context.QueuedPuts.RelayLate();
        _context.Pages.Flush();
        _context.Listings.Flush();
        // The next requests await the other replicas first, which takes along the items held back for them.
        (_context.View, _alternateView) = (_alternateView, _context.View);
        var isHolding = !_context.Replicas.Flush(_context.Now) || _context.Admission.Waiting.Count > 0
            || _context.GetsWithSpares.Count > 0 || _context.Memory.WaitingCount > 0 || _context.QueuedPuts.Count > 0
            || _linearizable.HasPaused;
        if (isHolding && !Timers.IsTimerActive(nameof(Flush)))
            Timers.StartSingleTimer(nameof(Flush), new Flush(), Replicas.Linger);
        _context.Replies.Flush(_stateHash, Self);
    }

    private void OnSweep()
    {
        DetectPause();
        var admission = _context.Admission;
        _context.Node.Admission.Tick(_context.Now);
        for (var left = admission.Deferred.Count; left > 0; left--) Start(admission.TakeDeferred());
        foreach (var quorum in _context.Quorums.All) quorum.CheckDeadline();
        _linearizable.CheckDeadlines();
        GetPage.AskOverdueSpares(_context);
        // The meter adds up the reports, and the limit is the node's.
        var limit = _index == 0 ? _context.Node.Admission.Limit : 0;
        _context.Node.Meter.Report(_index, new CoordinatorLoad(admission.InFlight, limit, _context.Replicas.Depths()));
    }

    private void OnView(ViewChanged changed)
    {
        _stateHash = changed.StateHash;
        _context.Clock.Use(changed);
        if (!changed.View.Ring.IsNone && _context.Node.WasIncomplete) _context.Admission.ServesSince ??= _context.Now;
        var isSamePlan = changed.View.State.Ring.IsSamePlan(_context.View.State.Ring);
        Use(changed.View);
        if (isSamePlan) return;
        foreach (var put in _context.Quorums.All.OfType<QuorumWrite>().ToArray()) put.PlanChanged();
    }

    private int OpenRequests()
    {
        var admission = _context.Admission;
        return _context.Quorums.Count + admission.Waiting.Count + admission.Deferred.Count + admission.Delegated.Count
            + admission.HeavyKeys.WaitingCount + _context.Memory.WaitingCount + _linearizable.WaitingCount;
    }

    // After a long pause the node may have been removed. Buffered requests arrive before the gossiper reports that.
    private void DetectPause()
    {
        var pause = _context.Now - _awakeAt;
        if (pause >= Lifecycle.MinPause) Use(_context.View with { IsInDoubt = true });
        _context.Admission.Standstill.Woke(pause, _context.Now);
        _awakeAt = _context.Now;
    }

    private void Use(ClusterView view)
    {
        (_context.View, _alternateView) = (view, view with { IsReversed = !view.IsReversed });
        _context.Replicas.Use(view);
    }

    /// <summary>Checks deadlines and adapts the concurrency limit.</summary>
    internal sealed record Sweep;

    /// <summary>The response is the number of requests that have not ended.</summary>
    internal sealed record CountInFlight;

    private sealed record Flush;
}
