using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Storage;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// Sends the coordinator's requests to the replicas of all nodes, its own included: items queue in a lane per actor, and a flush asks each lane's
/// items as one message with a timeout. The outcome reaches the coordinator as a message.
/// </summary>
internal sealed class ReplicaAsks : IDisposable
{
    /// <summary>
    /// How long items that no client waits for are held back: longer than most answers take, and short to clients whose request needs them after all, since another
    /// node stands still.
    /// </summary>
    public static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(5);

    // Batches in flight to a peer from which the next one waits. Fewer add only delay, more save no messages (docs/decisions/flow-control.md).
    private const int PeerWindow = 4;

    // So many items go at once, though no client waits for them. Held back, they would join the next batch that a client does wait for, and delay it.
    private const int Enough = 16;

    // A batch that takes longer is delayed by something: a disk, a large value, a node that is down.
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(20);

    private readonly TimeSpan _timeout;
    private readonly TimeSpan _mintTimeout;
    private readonly ActorSystem _system;
    private readonly IActorRef _coordinator;
    private readonly NodeId _self;
    private readonly IActorRef _ownReplica;
    private readonly IActorRef _ownHints;
    private readonly PeerTraffic _traffic;
    private readonly Questions _questions;
    private readonly Lanes<ReadItem> _reads;
    private readonly Lanes<WriteItem> _writes;
    private readonly Lanes<WriteItem> _hints;
    private readonly Lanes<MintItem> _mints;
    private readonly Lanes<MintItem> _hintMints;
    private readonly Dictionary<(NodeId, string), IActorRef> _actors = [];
    private ClusterView _view;

    public ReplicaAsks(DynamoSettings settings, ActorSystem system, IActorRef coordinator, IActorRef ownReplica, IActorRef ownHints, PeerTraffic traffic)
    {
        _timeout = settings.Request.ReplicaTimeout;
        // No fallback replaces the node's own store, so it gets the whole request timeout.
        _mintTimeout = settings.Request.Timeout;
        _system = system;
        _coordinator = coordinator;
        _self = settings.Node.Id;
        _ownReplica = ownReplica;
        _ownHints = ownHints;
        _traffic = traffic;
        _questions = new Questions(system, coordinator);
        _view = new ClusterView(_self, ClusterState.Empty, []);
        var toPeers = new LaneLimits(settings.Limits.ReplicaQueue, settings.Limits.BatchBytes, PeerWindow, MaxWait, Patience, Enough);
        // The node's own store batches writes itself while it commits; waiting for a turn of this actor in between would only delay it.
        var toOwnStore = toPeers with { Window = int.MaxValue, Patience = TimeSpan.Zero };
        _reads = new(toPeers, AskRead);
        _writes = new(toPeers, batch => AskWrite(batch, ReplicaOf(batch.Node)));
        _hints = new(toPeers, batch => AskWrite(batch, batch.Node == _self ? _ownHints : ActorOf(batch.Node, NodePaths.Hints)));
        _mints = new(toOwnStore, batch => AskMint(batch, _ownReplica));
        _hintMints = new(toOwnStore, batch => AskMint(batch, _ownHints));
    }

    public void Use(ClusterView view)
    {
        _view = view;
        _actors.Clear();
    }

    /// <returns>False when the replica's queue is full: the replica counts as failed.</returns>
    public bool TryRead(NodeId node, ReadItem item, Purpose purpose) => _reads.TryAdd(node, item, SizeOf(item), purpose);

    /// <inheritdoc cref="TryRead"/>
    public bool TryWrite(NodeId node, WriteItem item, Purpose purpose)
    {
        var lanes = item.HintFor is null ? _writes : _hints;
        var bytes = SizeOf(item);
        return bytes <= RecordSizes.SliceBytes ? lanes.TryAdd(node, item, bytes, purpose) : TryWriteSlices(lanes, node, item, purpose);
    }

    /// <param name="items">No hints.</param>
    /// <returns>False: they cannot go together, and none was taken.</returns>
    public bool TryWrite(NodeId node, Bundle<WriteItem> items, Purpose purpose) => items.Bytes <= RecordSizes.SliceBytes && _writes.TryAdd(node, items, purpose);

    /// <summary>Reads a set that did not fit its batch's answer; it comes as a <see cref="SetCame"/>.</summary>
    public void ReadInSlices(NodeId node, ReadItem item, Purpose purpose)
    {
        var replica = ReplicaOf(node);
        if (replica is null) _coordinator.Tell(new SetCame(purpose, ReadAnswer.Failed));
        else
            LargeSets.ReadAsync(replica, item.Key, item.HintFor, _timeout)
                .PipeTo(_coordinator, success: set => new SetCame(purpose, set is null ? ReadAnswer.Failed : new ReadAnswer(set, 0)), failure: e => new SetCame(purpose, ReadAnswer.Failed, e is AskTimeoutException));
    }

    /// <inheritdoc cref="TryRead"/>
    public bool TryMint(MintItem item, Purpose purpose) => (item.Mint.Key.HintFor is null ? _mints : _hintMints).TryAdd(_self, item, SizeOf(item), purpose);

    /// <inheritdoc cref="TryWrite(NodeId, Bundle{WriteItem}, Purpose)"/>
    public bool TryMint(Bundle<MintItem> items, Purpose purpose) => _mints.TryAdd(_self, items, purpose);

    /// <returns>Whether all items are sent.</returns>
    public bool Flush(TimeSpan now) => _mints.Flush(now) & _hintMints.Flush(now) & _writes.Flush(now) & _hints.Flush(now) & _reads.Flush(now);

    /// <summary>Call now and then: batches without an answer in time come back as failed.</summary>
    public void TimePassed(TimeSpan now) => _questions.TimePassed(now);

    public void Dispose() => _questions.Dispose();

    /// <summary>Items that wait for each node or are in flight to it.</summary>
    public IReadOnlyDictionary<NodeId, int> Queues() =>
        _reads.Counts.Concat(_writes.Counts).Concat(_hints.Counts).Concat(_mints.Counts).Concat(_hintMints.Counts)
            .Where(q => q.Key == _self || _view.AddressOf(q.Key) is not null).GroupBy(q => q.Key, q => q.Value).ToDictionary(q => q.Key, q => q.Sum());

    /// <summary>Completes a batch that came back.</summary>
    /// <inheritdoc cref="Lane{TItem}.Batch.Complete" path="/returns"/>
    public ImmutableArray<Purpose> Complete<TItem>(Lane<TItem>.Batch batch, bool isAnswered)
    {
        if (batch.Node != _self) _traffic.Note(batch.Node, isAnswered);
        return batch.Complete();
    }

    public IActorRef? CoordinatorOf(NodeId node) => ActorOf(node, NodePaths.Coordinator);

    public IActorRef? ReplicaOf(NodeId node) => node == _self ? _ownReplica : ActorOf(node, NodePaths.Replica);

    public static Bundle<WriteItem> Bundle(ImmutableArray<WriteItem> items)
    {
        var bytes = 0L;
        foreach (var item in items) bytes += SizeOf(item);
        return new Bundle<WriteItem>(items, bytes);
    }

    public static Bundle<MintItem> Bundle(ImmutableArray<MintItem> items)
    {
        var bytes = 0L;
        foreach (var item in items) bytes += SizeOf(item);
        return new Bundle<MintItem>(items, bytes);
    }

    private static bool TryWriteSlices(Lanes<WriteItem> lanes, NodeId node, WriteItem item, Purpose purpose)
    {
        var slices = SetSlices.Of(item.Set, RecordSizes.SliceBytes).Select(set => item with { Set = set }).ToArray();
        var slice = new Purpose(new Purpose.Slices(purpose, slices.Length));
        // Slices that were taken before the queue was full do no harm: each is a valid set.
        return slices.All(part => lanes.TryAdd(node, part, SizeOf(part), slice));
    }

    private void AskRead(Lane<ReadItem>.Batch batch)
    {
        var replica = ReplicaOf(batch.Node);
        if (replica is null) _coordinator.Tell(new ReadsCame(batch, null));
        else
            _questions.Ask(
                replica, new ReadBatch(batch.Items), _timeout,
                (answer, failure) => new ReadsCame(batch, answer is ReadAnswers read && read.Answers.Length == batch.Items.Length ? read : null, failure is AskTimeoutException));
    }

    private void AskWrite(Lane<WriteItem>.Batch batch, IActorRef? to)
    {
        if (to is null) _coordinator.Tell(new WritesCame(batch, null));
        else
            _questions.Ask(
                to, new WriteBatch(batch.Items), _timeout,
                (answer, failure) => new WritesCame(batch, answer is WriteAnswers written && written.Outcomes.Length == batch.Items.Length ? written : null, failure is AskTimeoutException));
    }

    private void AskMint(Lane<MintItem>.Batch batch, IActorRef store) =>
        _questions.Ask(
            store, new MintBatch(batch.Items, named => _coordinator.Tell(new MintsNamed(batch, named), ActorRefs.NoSender)), _mintTimeout,
            (answer, failure) => new MintsCame(batch, answer as Minted, failure));

    private IActorRef? ActorOf(NodeId node, string actor)
    {
        if (_actors.TryGetValue((node, actor), out var known)) return known;
        if (_view.AddressOf(node) is not { } address) return null;
        return _actors[(node, actor)] = NodePaths.Of(_system, node, address, actor);
    }

    private static int SizeOf(ReadItem item) => item.Key.Encoded.Length + (item.HintFor?.Name.Length ?? 0) + 16;

    private static int SizeOf(WriteItem item) => RecordSizes.Of(item.Key, item.Set) + (item.HintFor?.Name.Length ?? 0);

    private static int SizeOf(MintItem item) => item.Mint.Write.Value.Length;
}
