using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Storage;
using Dynamo.Core.Replicas;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// Asks replicas and hint buffers, local or remote. Items queue per actor, and a flush sends each queue as one ask
/// with a timeout. A Try method returns false if the queue is full; otherwise its handler runs in a later turn.
/// </summary>
internal sealed class Replicas
{
    /// <inheritdoc cref="PeerQueueLimits.Linger"/>
    public static readonly TimeSpan Linger = TimeSpan.FromMilliseconds(5);

    private readonly NodeServices _node;
    private readonly ActorSystem _system;
    private readonly PendingAsks _asks;
    private readonly StoreTimes _times;
    private readonly PeerQueues<QueuedRead> _reads;
    private readonly PeerQueues<QueuedWrite> _writes, _hints;
    private readonly PeerQueues<QueuedMint> _mints, _hintMints;
    private readonly Dictionary<MintBatch, ImmutableArray<QueuedMint>> _minting = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<(NodeId, string), IActorRef> _actors = [];
    private ClusterView _view;

    public Replicas(NodeServices node, ActorSystem system, PendingAsks asks, StoreTimes times, ClusterView view)
    {
        (_node, _system, _asks, _times, _view) = (node, system, asks, times, view);
        // docs/decisions/overload.md gives the reasons for these values.
        var remote = new PeerQueueLimits(
            node.Settings.Limits.ReplicaQueue, node.Settings.Limits.BatchBytes,
            Window: 4, MaxWait: TimeSpan.FromMilliseconds(20), Linger, MinBatch: node.Lingers ? 16 : 0);
        // The local store groups commits itself, so a window would only add latency.
        var local = remote with { Window = int.MaxValue };
        _reads = new(remote, SendReads);
        Steps = new(node, system.Scheduler, asks, times, remote, peer => ActorOf(peer, NodePaths.Replica));
        _writes = new(remote, (queue, batch) => SendWrites(queue, batch, NodePaths.Replica));
        _hints = new(remote, (queue, batch) => SendWrites(queue, batch, NodePaths.Hints));
        _mints = new(local, (queue, batch) => SendMints(queue, batch, node.Replica));
        _hintMints = new(local, (queue, batch) => SendMints(queue, batch, node.Hints));
    }

    /// <param name="answer">Null: no valid response came.</param>
    /// <param name="isLate">The ask timed out.</param>
    /// <param name="refusesWrites">See <see cref="ReadAnswers.RefusesWrites"/>.</param>
    public delegate void ReadHandler(ReadAnswer? answer, bool isLate, bool refusesWrites);

    /// <param name="isLate">The ask timed out, and the replica may still store the write.</param>
    /// <param name="isIncomplete">See <see cref="WriteAnswers.IsIncomplete"/>.</param>
    public delegate void WriteHandler(WriteOutcome outcome, KeptWrite? kept, bool isLate, bool isIncomplete = false);

    public delegate void CommitHandler(Applied? applied, bool isSynced, Exception? failure);

    public StepAsks Steps { get; }

    private TimeSpan Timeout => _node.Settings.Request.ReplicaTimeout;

    public void Use(ClusterView view)
    {
        _view = view;
        _actors.Clear();
        _times.Lags.Keep(node => view.AddressOf(node) is not null);
    }

    public bool TryRead(NodeId node, ReadItem item, ReadHandler handle, bool isAwaited) => _reads[node].TryAdd(
        new(item, handle), item.Key.Encoded.Length + (item.HintFor?.Name.Length ?? 0) + 16, isAwaited);

    public void ReadInSlices(NodeId node, ReadItem item, ReadHandler handle) => _asks.Await(
        item, With(node, NodePaths.Replica, replica => ReplicaReads.ReadAsync(replica, item.Key, item.HintFor, Timeout)),
        (set, failure) => handle(set is null ? null : new(set, 0), failure is AskTimeoutException, refusesWrites: false));

    public bool TryWrite(NodeId node, WriteItem item, WriteHandler? handle = null, bool isAwaited = false)
    {
        var (queues, actor) = item.HintFor is null ? (_writes, NodePaths.Replica) : (_hints, NodePaths.Hints);
        var bytes = RecordSizes.Of(item.Key, item.Set) + (item.HintFor?.Name.Length ?? 0);
        if (bytes <= RecordSizes.SliceBytes || item.Set.Siblings.Length == 1)
            return queues[node].TryAdd(new(item, handle), bytes, isAwaited);
        WriteInSlices(node, actor, item, handle);
        return true;
    }

    public bool TryMint(MintItem item, Action<Applied> onAssigned, CommitHandler onCommitted) =>
        (item.Mint.Key.HintFor is null ? _mints : _hintMints)[_view.Self]
            .TryAdd(new(item, onAssigned, onCommitted), item.Mint.Write.Value.Length, isAwaited: true);

    public void Take(DotsAssigned assigned)
    {
        if (!_minting.TryGetValue(assigned.Batch, out var batch)) return;
        for (var i = 0; i < batch.Length; i++) batch[i].OnAssigned(assigned.Applied[i]);
    }

    /// <returns>False: items are held back.</returns>
    public bool Flush(TimeSpan now) =>
        _mints.Flush(now) & _hintMints.Flush(now) & _writes.Flush(now) & _hints.Flush(now) & _reads.Flush(now)
        & Steps.Flush(now);

    /// <summary>Items queued or in flight, by member.</summary>
    public Dictionary<NodeId, int> Depths() =>
        new[] { _reads.Depths, _writes.Depths, _hints.Depths, _mints.Depths, _hintMints.Depths }
            .Append(Steps.Depths).SelectMany(d => d)
            .Where(depth => _view.AddressOf(depth.Node) is not null)
            .AggregateBy(depth => depth.Node, 0, (sum, depth) => sum + depth.Count).ToDictionary();

    /// <returns>Null: the node's address is unknown.</returns>
    public IActorRef? ActorOf(NodeId node, string actor)
    {
        if (node == _view.Self && actor != NodePaths.Coordinator)
            return actor == NodePaths.Hints ? _node.Hints : _node.Replica;
        if (_actors.TryGetValue((node, actor), out var known)) return known;
        if (_view.AddressOf(node) is not { } address) return null;
        return _actors[(node, actor)] = NodePaths.Of(_system, node, address, actor);
    }

    private void SendReads(PeerQueue<QueuedRead> queue, ImmutableArray<QueuedRead> batch)
    {
        var request = new ReadBatch(ImmutableArray.CreateRange(batch, read => read.Item));
        var ask = With(queue.Node, NodePaths.Replica, replica => replica.Ask<ReadAnswers>(request, Timeout));
        _asks.Await(request, ask, (response, failure) =>
        {
            if (response?.Answers.Length != batch.Length) response = null;
            Complete(queue, batch.Length, isAnswered: response is not null);
            for (var i = 0; i < batch.Length; i++)
                batch[i].Handle(response?.Answers[i], failure is AskTimeoutException, response is { RefusesWrites: true });
        });
    }

    private void SendWrites(PeerQueue<QueuedWrite> queue, ImmutableArray<QueuedWrite> batch, string actor)
    {
        var request = new WriteBatch(ImmutableArray.CreateRange(batch, write => write.Item));
        var timed = _times.Begin(queue.Node);
        var ask = With(queue.Node, actor, replica => replica.Ask<WriteAnswers>(request, Timeout));
        _asks.Await(request, ask, (response, failure) =>
        {
            _times.End(timed);
            if (response?.Outcomes.Length != batch.Length) response = null;
            Complete(queue, batch.Length, isAnswered: response is not null);
            var (isLate, isIncomplete) = (failure is AskTimeoutException, response is { IsIncomplete: true });
            for (var i = 0; i < batch.Length; i++)
                batch[i].Handle?.Invoke(response?.Outcomes[i] ?? WriteOutcome.Refused, response?.KeptOf(i), isLate, isIncomplete);
        });
    }

    private void SendMints(PeerQueue<QueuedMint>? queue, ImmutableArray<QueuedMint> batch, IActorRef store)
    {
        var request = new MintBatch(ImmutableArray.CreateRange(batch, mint => mint.Item), _asks.Owner);
        _minting.Add(request, batch);
        var timed = _times.Begin(_view.Self);
        // No fallback can replace the local store, so it gets the whole request timeout.
        _asks.Await(request, store.Ask<Minted>(request, _node.Settings.Request.Timeout), (response, failure) =>
        {
            _times.End(timed);
            _minting.Remove(request);
            queue?.Complete(batch.Length);
            // A batch fails as one, but a full store still takes deletes.
            var retriesDeletes = failure is StoreException { IsFull: true } && batch.Length > 1;
            for (var i = 0; i < batch.Length; i++)
            {
                if (retriesDeletes && batch[i].Item.Mint.Write.IsTombstone) SendMints(null, [batch[i]], store);
                else batch[i].OnCommitted(response?.Applied[i], response?.Synced == true, failure);
            }
        });
    }

    private void WriteInSlices(NodeId node, string actor, WriteItem item, WriteHandler? handle) => _asks.Await(
        item, With(node, actor, to => LargeSets.WriteAsync(to, [item], _node.Settings.Limits.BatchBytes, Timeout)),
        (stored, failure) => handle?.Invoke(stored?[0] ?? WriteOutcome.Refused, null, failure is AskTimeoutException));

    /// <summary>Runs an ask, which fails if the node's address is unknown.</summary>
    public Task<T> With<T>(NodeId node, string actor, Func<IActorRef, Task<T>> ask) =>
        ActorOf(node, actor) is { } to ? ask(to) : Task.FromException<T>(new ActorNotFoundException($"{actor} of {node}"));

    private void Complete<T>(PeerQueue<T> queue, int items, bool isAnswered)
    {
        queue.Complete(items);
        if (queue.Node != _view.Self) _node.Traffic.Note(queue.Node, isAnswered);
    }

    private readonly record struct QueuedRead(ReadItem Item, ReadHandler Handle);

    private readonly record struct QueuedWrite(WriteItem Item, WriteHandler? Handle);

    private readonly record struct QueuedMint(MintItem Item, Action<Applied> OnAssigned, CommitHandler OnCommitted);
}
