using Dynamo.Core.Calls;
using Dynamo.Core.Errors;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// Routes a coordinator's requests for linearizable keys. A get first reads wherever it arrives. Every request that needs a
/// round goes to the key's first live primary, and there waits for the key's turn.
/// </summary>
internal sealed class LinearizableRequests(RequestContext context)
{
    // A key is listed while one request has its turn. Waiting requests do not count as in flight.
    private readonly Dictionary<StorageKey, TurnQueue<(ClientCall Call, bool MayDetour)>> _turns = [];
    private readonly RoundReplies _replies = new(context);
    private readonly Queue<StorageKey> _freed = [];
    private readonly HashSet<RoundRunner> _running = [];
    private readonly List<RoundRunner> _paused = [];
    private readonly List<LentTurn> _lent = [];
    private readonly Dictionary<(int Partition, int N), Electorate> _electorates = [];
    private ClusterState? _electoratesOf;
    private (ClusterState? State, bool StopsRounds) _loss;

    public int WaitingCount { get; private set; }

    public IEnumerable<ClientCall> Waiting =>
        _turns.Values.SelectMany(queue => queue.Requests, (_, waiting) => waiting.Call);

    /// <summary><see cref="Resume"/> has work within a few milliseconds.</summary>
    public bool HasPaused => _paused.Count > 0 || _freed.Count > 0;

    /// <summary>
    /// For a request that requires a linearizable bucket. It is checked when it starts and not at its admission,
    /// because the option may be turned off while it waits.
    /// </summary>
    /// <returns>False: this node knows the bucket as linearizable.</returns>
    public bool TryRefuseOrdinary(ClientCall call)
    {
        var (request, view) = (call.Request, context.View);
        if (view.State.WhyNotLinearizable(request.BucketName, view.Self) is not { } refusal) return false;
        // The node that has relayed the request knows the option, and tries the next primary.
        if (request.IsForwarded) Refuse(call, refusal.Reason);
        else context.Admission.Reject(call, RequestFailed.Of(request.Id, refusal));
        return true;
    }

    /// <summary>A majority that has forgotten a decision would make another one, so only a restore goes on.</summary>
    /// <returns>False: the bucket is an ordinary one, or no loss is suspected.</returns>
    public bool TryRefuseAfterLoss(ClientCall call)
    {
        var state = context.View.State;
        if (state.BucketTable.Linearizable.Count == 0) return false;
        if (!ReferenceEquals(state, _loss.State)) _loss = (state, PossibleLoss.StopsRounds(state, context.Settings.Bucket));
        if (!_loss.StopsRounds || !state.IsLinearizable(call.Request.BucketName)) return false;
        Refuse(
            call,
            $"bucket {call.Request.BucketName} is linearizable, and acknowledged writes may be lost: bring the lost stores "
            + "back or restore a backup, and then run 'dynamo admin accept-losses'");
        return true;
    }

    /// <returns>False: the request is an ordinary one.</returns>
    /// <exception cref="BadContextException">The put's context is invalid.</exception>
    public bool TryStart(ClientCall call)
    {
        var (request, state) = (call.Request, context.View.State);
        var needsRounds = request is AdoptRequest or GetRequest { IsForwarded: true };
        if (state.BucketTable.Linearizable.Count == 0 && !needsRounds) return false;
        var bucket = request.Key.Bucket;
        var option = state.LinearizabilityOf(bucket);
        var isOrdinary = option == Linearizability.Off || (option == Linearizability.TurningOn && request is GetRequest);
        if (isOrdinary && !needsRounds) return false;
        var isWrite = request is PutRequest or AdoptRequest { Set.IsEmpty: false };
        if (isOrdinary)
            Refuse(call, $"node {context.View.Self} does not know the bucket {bucket} as linearizable");
        else if (isWrite && option != Linearizability.On)
            Refuse(call, $"bucket {bucket} refuses writes while its option linearizable is being switched");
        else if (WhyInvalid(request, bucket) is { } invalid)
            context.Admission.Reject(call, RequestFailed.Of(request.Id, invalid));
        else
            Route(call, OperationOf(request, bucket));
        return true;
    }

    /// <summary>Continues the paused rounds that are due, and gives each freed key to its next request.</summary>
    public void Resume()
    {
        for (var left = _paused.Count - 1; left >= 0; left--)
        {
            var runner = _paused[left];
            _paused.RemoveAt(left);
            runner.TimePassed();
        }
        while (_freed.TryDequeue(out var key)) PassTurn(key);
    }

    public void CheckDeadlines()
    {
        context.Replicas.Steps.NoteLateBatches(context.Now);
        foreach (var runner in _running.Where(runner => context.Now >= runner.DueAt).ToArray()) runner.TimePassed();
        foreach (var turn in _lent.Where(turn => turn.IsOver(context.Now, context.View))) GiveUp(turn);
        foreach (var queue in _turns.Values) RefuseLate(queue);
    }

    private static Violation? WhyInvalid(ClientRequest request, string bucket)
    {
        const int Max = RegisterOperation.MaxValueBytes;
        if (request.Quorum.N is not null)
            return new($"bucket {bucket} is linearizable, so a request cannot choose its own n", "n");
        if (request is PutRequest { Terms.Operation: not null })
            return new($"bucket {bucket} is linearizable, and data types need siblings: use another bucket", "bucket");
        return request is PutRequest { Value.Length: > Max and var bytes }
            ? new($"the value has {bytes} bytes, and the limit in a linearizable bucket is {Max}", "value", $"{Max} bytes",
                FailureCodes.ValueTooLarge)
            : null;
    }

    private RegisterOperation OperationOf(ClientRequest request, string bucket) => request switch
    {
        PutRequest put => new RegisterOperation.Change(
            QuorumPut.WriteOf(context, put, context.OptionsOf(bucket)), put.Terms?.Condition ?? PutCondition.None),
        AdoptRequest adopt => new RegisterOperation.Adopt(adopt.Set.Committed()),
        _ => RegisterOperation.Read,
    };

    private void Route(ClientCall call, RegisterOperation operation)
    {
        var request = call.Request;
        if (request is GetRequest { IsForwarded: false })
        {
            Run(call, operation, hasTurn: false, mayDetour: false);
            return;
        }
        // On slow disks the peer's proposal looks abandoned here. The next primary knows better, and starts no rival round.
        if (request is AdoptRequest { IsForwarded: true, Set.IsEmpty: true } && _lent.Exists(turn => turn.Key == request.Key))
        {
            Refuse(call, $"node {context.View.Self} has passed a request for the key on");
            return;
        }
        var route = ElectorateOf(request.Key).Route(context.View);
        if (request.IsForwarded || (route is [var first, ..] && first == context.View.Self)) AwaitTurn(call, operation);
        else Forward(call, route);
    }

    private void AwaitTurn(ClientCall call, RegisterOperation operation, bool mayDetour = true)
    {
        var limit = context.Settings.Limits.InFlight;
        var isBusy = _turns.TryGetValue(call.Request.Key, out var queue);
        if (isBusy && WaitingCount >= limit)
        {
            var reason = $"{limit} requests wait for linearizable keys (dynamo.limits.in-flight)";
            context.Admission.Reject(call, FailureKind.Overloaded, reason);
            return;
        }
        if (call.Request is PutRequest put) context.Admission.RecentWrites.Begun(put.WriteId);
        if (isBusy)
        {
            queue!.Add((call, mayDetour), operation);
            WaitingCount++;
            return;
        }
        _turns.Add(call.Request.Key, new());
        UseTurn(call, operation, mayDetour);
    }

    private void PassTurn(StorageKey key)
    {
        var queue = _turns[key];
        RefuseLate(queue);
        if (queue.TakeTurn() is not { } next)
        {
            _turns.Remove(key);
            return;
        }
        WaitingCount--;
        UseTurn(next.Request.Call, next.Operation, next.Request.MayDetour);
    }

    // On slow disks, a peer's round outlasts the lent turn, and the client repeats its get. A round here would outbid the peer's,
    // so the get queues there. A write does not, because it would end in doubt if the peer has died.
    private void UseTurn(ClientCall call, RegisterOperation operation, bool mayDetour)
    {
        var key = call.Request.Key;
        if (mayDetour && call.Request is GetRequest && _lent.Find(turn => turn.Key == key) is { } lent
            && context.View.IsHealthy(lent.Peer))
        {
            _freed.Enqueue(key);
            context.Delegate(call, Relay.StartAsync(context, call, [lent.Peer]), reply => EndDetour(call, operation, reply!));
        }
        else Run(call, operation, hasTurn: true, mayDetour);
    }

    // A write that began just before its deadline would end in doubt.
    private void RefuseLate(TurnQueue<(ClientCall Call, bool MayDetour)> queue)
    {
        var now = context.Now;
        foreach (var (call, _) in queue.TakeLate(next => now - next.Call.ArrivedAt >= next.Call.Deadline - now))
        {
            WaitingCount--;
            ForgetWrite(call);
            context.Admission.Reject(
                call, FailureKind.Overloaded, "the request waited for its linearizable key for half of its timeout");
        }
    }

    private void Run(ClientCall call, RegisterOperation operation, bool hasTurn, bool mayDetour)
    {
        var key = call.Request.Key;
        var round = new Round(key, operation, call.Deadline, context.Settings.Request.ReplicaTimeout, hasTurn);
        var runner = new RoundRunner(context, call, round, () => ElectorateOf(key), _paused.Add, OnEnded)
        {
            MayDetour = mayDetour,
        };
        _running.Add(runner);
        context.Admission.BeginDelegation(call);
        runner.Begin();

        void OnEnded(RoundRunner ended, RoundEffect last)
        {
            _running.Remove(ended);
            context.Admission.EndDelegation(call);
            if (last is RoundEffect.PassOn && !ended.FasterPeers.IsEmpty)
            {
                Detour(call, operation, ended.FasterPeers);
                return;
            }
            if (hasTurn) _freed.Enqueue(key);
            if (last is RoundEffect.Decided decided) Answer(call, decided, hasTurn);
            else if (last is RoundEffect.Failed failed) _replies.Reply(call, failed);
            else PassOn(call, hasTurn);
        }
    }

    private void Answer(ClientCall call, RoundEffect.Decided decided, bool hadTurn)
    {
        var majority = ElectorateOf(call.Request.Key).Majority;
        _replies.Reply(call, decided, majority);
        if (!hadTurn) return;
        foreach (var (waiting, result) in _turns[call.Request.Key].TakeAnswered(decided, context.Clock.NowMs))
        {
            WaitingCount--;
            _replies.Reply(waiting.Call, result, majority);
        }
    }

    // The request keeps the key's turn for a while, so that this node starts no rival round while a peer coordinates.
    // The faster stores may be full or refilling. The request then comes back, and waits for the own store.
    private void Detour(ClientCall call, RegisterOperation operation, IReadOnlyList<NodeId> faster)
    {
        var (key, began) = (call.Request.Key, context.Now);
        var turn = new LentTurn(key, faster[0], began + context.Settings.Request.Timeout);
        _lent.Add(turn);
        context.Stores.Probe(key);
        ForgetWrite(call);
        context.Admission.BeginDelegation(call);
        context.Asks.Await(call, Relay.StartAsync(context, call, faster), (reply, failure) =>
        {
            context.Admission.EndDelegation(call);
            _lent.Remove(turn);
            GiveUp(turn);
            // This node sends no steps meanwhile, so nothing else would show that the peers are as slow as it is.
            foreach (var peer in faster) context.Stores.NoteRound(peer, context.Now - began);
            if (reply is null) context.Replies.AddFailure(call, failure!);
            else EndDetour(call, operation, reply);
        });
    }

    private void EndDetour(ClientCall call, RegisterOperation operation, ClientReply reply)
    {
        if (reply.Refusal() is null or RefusalKind.Overloaded) context.Replies.Add(call, reply);
        else AwaitTurn(call, operation, mayDetour: false);
    }

    // Only once: afterwards the turn is another request's, and a node must never run two rounds of a key.
    private void GiveUp(LentTurn turn)
    {
        if (turn.IsGivenUp) return;
        turn.IsGivenUp = true;
        _freed.Enqueue(turn.Key);
    }

    private void PassOn(ClientCall call, bool hadTurn)
    {
        var (electorate, view) = (ElectorateOf(call.Request.Key), context.View);
        ForgetWrite(call);
        var route = electorate.Route(view);
        var others = hadTurn ? route.Remove(view.Self) : route;
        if (!call.Request.IsForwarded && !others.IsEmpty) Forward(call, others);
        else if (!view.State.Ring.IsSettled || !electorate.Coordinators.Contains(view.Self)) AwaitCoordinator(call);
        else Refuse(call, $"node {view.Self} cannot coordinate the key: its store is refilling, full, stalled or failing");
    }

    private void Forward(ClientCall call, IEnumerable<NodeId> nodes)
    {
        if (call.Request is PutRequest put) context.Admission.RecentWrites.PassedOn(put.WriteId, put.Id);
        context.Delegate(call, Relay.StartAsync(context, call, nodes), reply =>
        {
            if (reply is RequestFailed { Kind: FailureKind.WrongNode }) AwaitCoordinator(call);
            else context.Replies.Add(call, reply!);
        });
    }

    // A partition that moves may have no coordinator until the plan has spread. The client's node then routes again.
    private void AwaitCoordinator(ClientCall call)
    {
        const string Reason = "the ring is changing, and no primary can coordinate the linearizable key yet";
        if (call.Request.IsForwarded) context.Admission.Reject(call, FailureKind.WrongNode, Reason);
        else if (!context.Admission.TryDeferToNextSweep(call)) Refuse(call, Reason);
    }

    // The write had no effect here, so a later attempt is judged afresh.
    private void ForgetWrite(ClientCall call)
    {
        if (call.Request is PutRequest put) context.Admission.RecentWrites.NotStored(put.WriteId, put.Id);
    }

    // The client tries the next node, but does not avoid this one, which serves other buckets.
    private void Refuse(ClientCall call, string reason) => context.Admission.Reject(call, FailureKind.NotStored, reason);

    private Electorate ElectorateOf(StorageKey key)
    {
        var state = context.View.State;
        if (!ReferenceEquals(state, _electoratesOf)) _electorates.Clear();
        _electoratesOf = state;
        var place = (Partition: state.Ring.Serving.PartitionOf(key.Token), N: state.ReplicasOf(key, context.Settings.Bucket));
        if (!_electorates.TryGetValue(place, out var electorate))
            _electorates[place] = electorate = new Electorate(state, key, place.N);
        return electorate;
    }

    /// <summary>The turn of a request that was passed on. It has no open proposal here.</summary>
    private sealed class LentTurn(StorageKey key, NodeId peer, TimeSpan until)
    {
        public StorageKey Key => key;

        public NodeId Peer => peer;

        public bool IsGivenUp { get; set; }

        public bool IsOver(TimeSpan now, ClusterView view) => now >= until || !view.IsHealthy(peer);
    }
}
