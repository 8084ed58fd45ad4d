using Akka.Actor;
using Dynamo.Actors.Membership;
using Dynamo.Core.Buckets;
using Dynamo.Core.Errors;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Actors.Coordinator;

/// <summary>A request and its sender. Times are on the monotonic clock.</summary>
internal sealed record ClientCall(
    ClientRequest Request, IActorRef Client, TimeSpan ArrivedAt, TimeSpan Deadline, Party Party);

/// <summary>Rejects invalid and excess requests, drops duplicate writes, and throttles large puts.</summary>
internal sealed class RequestAdmission
{
    private const string NoMemory = $"this client reads its responses too slowly, or {InFlightBudget.Refusal}";

    // The founders of a cluster learn within a few rounds of gossip that their empty stores are complete.
    private const int FoundingRounds = 5;
    private static readonly TimeSpan MinTimeToRetry = TimeSpan.FromMilliseconds(300);
    private readonly RequestContext _context;
    private readonly NodeAdmission _node;
    private readonly NodeAdmission.Slots _slots;
    private readonly Parties _parties;
    private readonly CurrentMode _mode;
    private readonly Queue<ClientCall> _deferred = [];
    private readonly HashSet<ClientCall> _delegated = new(ReferenceEqualityComparer.Instance);
    private readonly int _maxInFlight;
    private readonly Func<ClientRequest, RequestFailed?>[] _checks;

    public RequestAdmission(RequestContext context)
    {
        _context = context;
        _maxInFlight = context.Settings.Limits.InFlight;
        _node = context.Node.Admission;
        _slots = new NodeAdmission.Slots(_node);
        _parties = new Parties(context.Settings.Cluster.Name);
        _mode = CurrentMode.Of(context.System);
        var site = new SiteChecks(context);
        // Refusals that every node would give come first, so that the client does not try the others.
        _checks =
        [
            asked => WhyInvalid(asked) is { } invalid ? RequestFailed.Of(asked.Id, invalid) : null,
            site.RefuseMisplaced,
            asked => (WhyUnavailable(asked) ?? site.WhyUnavailable(asked)) is { } why
                ? new(asked.Id, FailureKind.WrongNode, $"node {context.Settings.Node.Id} {why}") : null,
            site.RefuseUnseeded,
        ];
    }

    public RecentWrites RecentWrites { get; } = new();
    public Standstill Standstill { get; } = new();

    /// <summary>Large puts that wait for their turn.</summary>
    public Queue<ClientCall> Waiting { get; } = [];

    /// <summary>Its waiting puts do not count as in flight, or one key could use up the limit.</summary>
    public HeavyKeys HeavyKeys { get; } = new();

    /// <summary>Listings and relayed puts. Their latency does not adapt the concurrency limit.</summary>
    public IReadOnlyCollection<ClientCall> Delegated => _delegated;

    /// <summary>Requests that start again at the next sweep.</summary>
    public IReadOnlyCollection<ClientCall> Deferred => _deferred;

    /// <summary>When this coordinator first had a ring; null if its node started with a complete store.</summary>
    public TimeSpan? ServesSince { get; set; }

    /// <summary>At this coordinator.</summary>
    public int InFlight => _slots.Count;

    /// <returns>The call, if it may start now.</returns>
    public ClientCall? Admit(ClientRequest request, IActorRef client)
    {
        if (IsDuplicate(request)) return null;
        var (settings, now) = (_context.Settings, _context.Now);
        var timeout = request.TimeoutMs > 0 ? TimeSpan.FromMilliseconds(request.TimeoutMs) : settings.Request.Timeout;
        var deadline = Coordination.DeadlineOf(now, timeout, settings.Tombstones.Grace);
        var call = new ClientCall(request, client, now, deadline, _parties.Of(request));
        if (request is PutRequest put) _context.Memory.Count(call, put);
        if (RefusalOf(request) is { } refusal) Reject(call, refusal);
        else if (!_node.Admits(call.Party)) Reject(call, FailureKind.Overloaded, DescribeOverload(call.Party));
        else if (ReadsValues(request) && _context.Memory.MustWait(call)) WaitForMemory(call);
        // A relayed put has already waited at the first node.
        else if (request is PutRequest { IsLarge: true, IsForwarded: false }) QueueLarge(call);
        else return call;
        return null;
    }

    /// <returns>The next queued request, if it may start now.</returns>
    public ClientCall? TakeWaiting()
    {
        while (!_context.View.IsInDoubt && (HeavyKeys.TakeNext(_context.Now) ?? TakeLarge()) is { } call)
        {
            if (IsDuplicate(call.Request)) continue;
            if (_context.Now < call.Deadline) return call;
            Reject(call, FailureKind.Overloaded, "the put timed out in the queue and was not started");
        }
        while (!_context.View.IsInDoubt && _context.Memory.TakeNext(_context.Now) is { } get)
        {
            if (_context.Now < get.Deadline) return get;
            Reject(get, FailureKind.Overloaded, $"the get timed out in the queue: {NoMemory}");
        }
        return null;
    }

    public void WaitForKey(ClientCall call)
    {
        if (HeavyKeys.WaitingCount < _maxInFlight) HeavyKeys.Enqueue(call);
        else Reject(call, FailureKind.Overloaded, $"{_maxInFlight} puts wait for large keys (dynamo.limits.in-flight)");
    }

    /// <summary>Retries a read that found too few complete replicas, if the cluster may have only just started.</summary>
    public bool TryDefer(ClientCall call) =>
        _context.Now < ServesSince + (FoundingRounds * _context.Settings.Gossip.Interval) && TryDeferToNextSweep(call);

    /// <returns>False: too little time is left.</returns>
    public bool TryDeferToNextSweep(ClientCall call)
    {
        if (_context.Now + MinTimeToRetry >= call.Deadline) return false;
        _deferred.Enqueue(call);
        _slots.Hold(call);
        return true;
    }

    public ClientCall TakeDeferred()
    {
        var call = _deferred.Dequeue();
        _slots.EndHold(call);
        return call;
    }

    public bool IsDuplicate(ClientRequest request) =>
        request is WriteRequest put && RecentWrites.IsRepeated(put.WriteId, put.Id);

    public void Reject(ClientCall call, FailureKind kind, string reason) => Reject(call, new RequestFailed(call.Request.Id, kind, reason));

    public void Reject(ClientCall call, BadQuorumException quorum) => Reject(call, quorum.IsTransient
        ? new RequestFailed(call.Request.Id, FailureKind.WrongNode, quorum.Message)
        : RequestFailed.Of(call.Request.Id, quorum.Violation));

    public void Reject(ClientCall call, RequestFailed failed)
    {
        if (call.Request is WriteRequest put) RecentWrites.Refused(put.WriteId, put.Id);
        _context.Replies.Add(call, failed);
    }

    public void Acquire(ClientCall call) => _slots.Acquire(call, _context.Now);

    /// <param name="outcome">Null: the put was relayed.</param>
    public void Release(ClientCall call, TimeSpan acquiredAt, Outcome? outcome) =>
        _slots.Release(call, acquiredAt, outcome, _context.Now);

    /// <summary>Call when the coordinator stops or restarts.</summary>
    public void ReleaseAll() => _slots.ReleaseAll(_context.Now);

    public void BeginDelegation(ClientCall call)
    {
        if (_delegated.Add(call)) _slots.Hold(call);
    }

    public void EndDelegation(ClientCall call)
    {
        if (_delegated.Remove(call)) _slots.EndHold(call);
    }

    private void WaitForMemory(ClientCall get)
    {
        if (!_context.Memory.TryEnqueue(get)) Reject(get, FailureKind.Overloaded, NoMemory);
    }

    private void QueueLarge(ClientCall put)
    {
        Waiting.Enqueue(put);
        _slots.Hold(put);
    }

    private ClientCall? TakeLarge()
    {
        if (!Waiting.TryPeek(out var call) || !_node.MayBeginLarge(call, _context.Now)) return null;
        _slots.EndHold(call);
        return Waiting.Dequeue();
    }

    private RequestFailed? RefusalOf(ClientRequest request)
    {
        foreach (var check in _checks)
            if (check(request) is { } refusal) return refusal;
        return null;
    }

    private static bool ReadsValues(ClientRequest request) =>
        request is GetRequest or QueryRequest or GetPageRequest or ListRequest { Content: ListContent.Records };

    private Violation? WhyInvalid(ClientRequest request)
    {
        if (_context.Settings.Limits.Requests.Validate(request) is { } tooLarge) return tooLarge;
        if (request is ListRequest list)
            return list.Bucket.Length > 0 && StorageKey.WhyNotBucket(list.Bucket) is { } why ? new(why, "bucket") : null;
        if (request is not PutRequest { Terms: { } terms } put) return null;
        if (terms.TtlMs is { } ttl && BucketOptions.ValidateTtl(ttl) is { } badTtl) return badTtl;
        if (terms.RemovesData && !put.IsDelete) return new("only a delete can remove a data type");
        if (terms.Operation is null)
        {
            var isUpdate = terms.Condition == PutCondition.IfContext && !put.IsDelete;
            return isUpdate || terms.Expiry == ExpiryRule.Set ? null : new("only an update can keep an expiry");
        }
        if (put.IsDelete || terms.Condition != PutCondition.None)
            return new("an update of a data type can be neither a delete nor conditional");
        return _context.OptionsOf(put.Key.Bucket).Conflicts != ConflictMode.LastWriteWins ? null
            : new($"the bucket {put.Key.Bucket} keeps only the last write, and data types need siblings: use another bucket", "bucket");
    }

    private string? WhyUnavailable(ClientRequest request) =>
        _mode.Value.IsDrained ? "is being drained"
        : _context.View.Ring.IsNone ? "has no ring yet"
        : _context.View.IsInDoubt ? "may have been removed and is confirming its membership"
        : Standstill.MayBeStale(_context.Now) && SetsExpiry(request) ? "was paused, and cannot tell the age of the update"
        : null;

    private bool SetsExpiry(ClientRequest request) => request is PutRequest { Terms: { Operation: not null } terms }
        && (terms.TtlMs ?? _context.OptionsOf(request.Key.Bucket).TtlMs) != 0;

    private string DescribeOverload(Party party)
    {
        var limit = _node.Limit;
        return $"node {_context.View.Self} has {_node.InFlightBeside(party)} requests in flight: {limit} is the limit"
            + (limit < _maxInFlight ? ", lowered because of high latency" : "") + " (dynamo.limits.in-flight)";
    }
}
