using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Storage;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>Gets the votes on one step of a round. Each method runs in a turn of the coordinator.</summary>
internal interface IVoteHandler
{
    /// <summary>Until then, on the monotonic clock, a vote counts.</summary>
    TimeSpan Deadline { get; }

    /// <inheritdoc cref="Round.Applied" path="/summary"/>
    void OnApplied(RoundEffect.Ask ask, Vote expected);

    /// <param name="vote">An abstention if no response has come.</param>
    void OnVote(RoundEffect.Ask ask, Vote vote);
}

/// <summary>
/// Sends the steps of rounds to the replicas, in batches. An ask lasts until its requests' deadlines, so that slow
/// disks can still vote. After the replica timeout it leaves its queue's window, and alerts the failure detector.
/// </summary>
internal sealed class StepAsks
{
    private readonly NodeServices _node;
    private readonly IScheduler _scheduler;
    private readonly PendingAsks _asks;
    private readonly StoreTimes _times;
    private readonly Func<NodeId, IActorRef?> _replicaOf;
    private readonly PeerQueues<QueuedStep> _reads;
    private readonly PeerQueues<QueuedStep> _writes;

    // By the reference of a batch's steps, because the ask copies the batch to stamp it.
    private readonly Dictionary<ImmutableArray<StepRequest>, ImmutableArray<QueuedStep>> _ownWrites = [];

    // Oldest first.
    private readonly Queue<SentBatch> _sent = [];

    /// <param name="replicaOf">Returns null if the node's address is unknown.</param>
    public StepAsks(
        NodeServices node, IScheduler scheduler, PendingAsks asks, StoreTimes times, PeerQueueLimits limits,
        Func<NodeId, IActorRef?> replicaOf)
    {
        _node = node;
        _scheduler = scheduler;
        _asks = asks;
        _times = times;
        _replicaOf = replicaOf;
        _reads = new(limits, Send);
        _writes = new(limits, Send);
    }

    public IEnumerable<(NodeId Node, int Count)> Depths => _reads.Depths.Concat(_writes.Depths);

    private TimeSpan ReplicaTimeout => _node.Settings.Request.ReplicaTimeout;

    /// <returns>False: the queue is full.</returns>
    public bool TryAsk(RoundEffect.Ask ask, IVoteHandler handler)
    {
        var step = ask.Request;
        var queues = step.Step == RoundStep.Read ? _reads : _writes;
        return queues[ask.Node].TryAdd(new(ask, handler), RecordSizes.Of(step.Key, step.Set), isAwaited: true);
    }

    /// <returns>False: steps are held back.</returns>
    public bool Flush(TimeSpan now) => _writes.Flush(now) & _reads.Flush(now);

    public void Take(StepsApplied applied)
    {
        if (!_ownWrites.TryGetValue(applied.Batch.Steps, out var batch)) return;
        for (var i = 0; i < batch.Length; i++) batch[i].Handler.OnApplied(batch[i].Ask, applied.Votes[i]);
    }

    /// <summary>Call now and then.</summary>
    public void NoteLateBatches(TimeSpan now)
    {
        while (_sent.TryPeek(out var sent) && (sent.IsComplete || now - sent.At >= ReplicaTimeout))
        {
            _sent.Dequeue();
            if (!sent.IsComplete) Complete(sent, isAnswered: false);
        }
    }

    private void Send(PeerQueue<QueuedStep> queue, ImmutableArray<QueuedStep> batch)
    {
        var first = batch[0].Ask.Request;
        var isWrite = first.Step != RoundStep.Read;
        var deadline = batch.Max(queued => queued.Handler.Deadline);
        var request = new StepBatch(ImmutableArray.CreateRange(batch, queued => queued.Ask.Request))
        {
            Notify = isWrite && first.IsOwn ? _asks.Owner : null,
            Deadline = deadline,
        };
        if (request.Notify is not null) _ownWrites.Add(request.Steps, batch);
        var sent = new SentBatch(queue, batch.Length, _scheduler.MonotonicClock);
        _sent.Enqueue(sent);
        long? timed = isWrite ? _times.Begin(queue.Node) : null;
        var timeout = deadline - sent.At;
        _asks.Await(request, AskAsync(queue.Node, request, timeout), (response, _) =>
        {
            if (timed is { } id) _times.End(id);
            _ownWrites.Remove(request.Steps);
            if (response?.All.Length != batch.Length) response = null;
            if (response is not null || !sent.IsComplete) Complete(sent, isAnswered: response is not null);
            for (var i = 0; i < batch.Length; i++)
                batch[i].Handler.OnVote(batch[i].Ask, response?.All[i] ?? Vote.Abstention);
        });
    }

    // A shorter timeout would report a healthy peer to the failure detector.
    private Task<Votes> AskAsync(NodeId node, StepBatch request, TimeSpan timeout) => _replicaOf(node) is { } replica
        ? replica.Ask<Votes>(request, timeout > ReplicaTimeout ? timeout : ReplicaTimeout)
        : Task.FromException<Votes>(new ActorNotFoundException($"{NodePaths.Replica} of {node}"));

    private void Complete(SentBatch sent, bool isAnswered)
    {
        if (!sent.IsComplete) sent.Queue.Complete(sent.Steps);
        sent.IsComplete = true;
        if (sent.Queue.Node != _node.Settings.Node.Id) _node.Traffic.Note(sent.Queue.Node, isAnswered);
    }

    private readonly record struct QueuedStep(RoundEffect.Ask Ask, IVoteHandler Handler);

    private sealed record SentBatch(PeerQueue<QueuedStep> Queue, int Steps, TimeSpan At)
    {
        /// <summary>The batch no longer counts in its queue.</summary>
        public bool IsComplete { get; set; }
    }
}
