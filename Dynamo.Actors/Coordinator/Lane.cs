using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// The items queued for one actor of one node, and those in flight to it. Items that are ready at the same moment share one message, and the next batch
/// fills while earlier ones are in flight: the busier a node is, the larger its batches, and the fewer messages per item. An item that a client waits for is
/// never held back for others; the rest goes with it, or when it is worth a message of its own, or when it has waited long enough.
/// </summary>
internal sealed class Lane<TItem>(NodeId node, LaneLimits limits)
{
    // A purpose has the size of its items, so both queues end their batches at the same places.
    private readonly BatchQueue<TItem> _items = new(limits.BatchBytes);
    private readonly BatchQueue<Purpose> _purposes = new(limits.BatchBytes);
    private int _itemsUnderWay;
    private int _batchesUnderWay;
    private TimeSpan _lastSent;

    // When this was first seen; null: not since the last send, or the last answer.
    private TimeSpan? _heldSince;
    private TimeSpan? _stillSince;

    public NodeId Node => node;

    /// <summary>Items that wait or are in flight.</summary>
    public int Count => _items.Count + _itemsUnderWay;

    public bool HasWaiting => _items.Count > 0;

    /// <summary>A client waits for one of the items that were not sent yet.</summary>
    public bool IsAwaited { get; private set; }

    /// <returns>False when the lane is full: the item was not taken.</returns>
    public bool TryAdd(TItem item, int bytes, Purpose purpose)
    {
        if (Count >= limits.Items) return false;
        _items.Add(item, bytes);
        _purposes.Add(purpose, bytes);
        IsAwaited = IsAwaited || purpose.IsAwaited;
        return true;
    }

    /// <param name="purpose">Of all the items. They go in one batch.</param>
    /// <returns>False when the lane or a batch has no room for all: none was taken.</returns>
    public bool TryAdd(Bundle<TItem> bundle, Purpose purpose)
    {
        if (Count + bundle.Items.Length > limits.Items || bundle.Bytes > limits.BatchBytes) return false;
        _items.Add(bundle.Items, (int)bundle.Bytes);
        _purposes.Add(purpose with { Others = bundle.Items.Length - 1 }, (int)bundle.Bytes);
        IsAwaited = IsAwaited || purpose.IsAwaited;
        return true;
    }

    /// <summary>
    /// True when items may be sent: they are not held back, and the window is open, or the batches in flight take so long that they say nothing about the pace.
    /// </summary>
    /// <param name="isHurried">Nothing is held back.</param>
    public bool IsReady(TimeSpan now, bool isHurried = false)
    {
        if (_items.Count == 0) return false;
        if (!isHurried && !IsAwaited && _items.Count < limits.Enough && now - (_heldSince ??= now) < limits.Patience) return false;
        return _batchesUnderWay < limits.Window || now - _lastSent >= limits.MaxWait;
    }

    /// <summary>No answer has come for some time, though batches are in flight.</summary>
    public bool IsStill(TimeSpan now) => _batchesUnderWay > 0 && now - (_stillSince ??= now) > limits.Patience;

    /// <summary>Empties the lane into batches of bounded size (at least one item each).</summary>
    public void Drain(TimeSpan now, Action<Batch> send)
    {
        _lastSent = now;
        while (HasWaiting) send(new Batch(this, _items.Take(), _purposes.Take()));
        (IsAwaited, _heldSince) = (false, null);
    }

    /// <summary>
    /// Items sent together. They occupy their lane until <see cref="Complete"/>.
    /// </summary>
    internal sealed class Batch
    {
        private readonly Lane<TItem> _lane;
        private bool _isCompleted;

        public Batch(Lane<TItem> lane, ImmutableArray<TItem> items, ImmutableArray<Purpose> purposes)
        {
            _lane = lane;
            Purposes = purposes;
            Items = items;
            lane._itemsUnderWay += items.Length;
            lane._batchesUnderWay++;
        }

        public NodeId Node => _lane.Node;

        public ImmutableArray<TItem> Items { get; }

        /// <summary>The purposes of the items, in their order: see <see cref="Purpose.Others"/>.</summary>
        public ImmutableArray<Purpose> Purposes { get; }

        /// <summary>Frees the room of the batch: it was answered, or will not be.</summary>
        /// <returns><see cref="Purposes"/>.</returns>
        /// <exception cref="InvalidOperationException">The batch was already completed.</exception>
        public ImmutableArray<Purpose> Complete()
        {
            if (_isCompleted) throw new InvalidOperationException($"a batch for node {Node} was completed twice");
            _isCompleted = true;
            _lane._itemsUnderWay -= Items.Length;
            _lane._batchesUnderWay--;
            _lane._stillSince = null;
            return Purposes;
        }
    }
}

/// <summary>Items with one purpose.</summary>
/// <param name="Bytes">Their approximate size together.</param>
internal readonly record struct Bundle<TItem>(ImmutableArray<TItem> Items, long Bytes);

/// <param name="Items">Items waiting for one node or in flight to it.</param>
/// <param name="BatchBytes">Size from which a batch takes no more items.</param>
/// <param name="Window">Batches in flight from which the next one waits.</param>
/// <param name="MaxWait">How long after the last send the next batch goes out even though the window is full.</param>
/// <param name="Patience">How long items that no client waits for are held back, so that more of them share a message.</param>
/// <param name="Enough">Number of such items from which they are not held back: they are worth a message of their own.</param>
internal sealed record LaneLimits(int Items, int BatchBytes, int Window, TimeSpan MaxWait, TimeSpan Patience, int Enough);

/// <summary>The lanes of one kind, by node.</summary>
/// <param name="send">Sends the batch to the node and guarantees that the batch is completed, whatever the outcome.</param>
internal sealed class Lanes<TItem>(LaneLimits limits, Action<Lane<TItem>.Batch> send)
{
    // A node that has stood still may do so again, a hundred times a minute.
    private static readonly TimeSpan Hurry = TimeSpan.FromSeconds(1);
    private readonly NodeTable<Lane<TItem>> _lanes = new();
    private TimeSpan _hurriedUntil;

    public IEnumerable<KeyValuePair<NodeId, int>> Counts => _lanes.Values.Select(lane => KeyValuePair.Create(lane.Node, lane.Count));

    public bool TryAdd(NodeId node, TItem item, int bytes, Purpose purpose) => LaneOf(node).TryAdd(item, bytes, purpose);

    public bool TryAdd(NodeId node, Bundle<TItem> bundle, Purpose purpose) => LaneOf(node).TryAdd(bundle, purpose);

    /// <summary>Sends the items of every lane that is ready, first those that clients wait for.</summary>
    /// <returns>Whether all items are sent.</returns>
    public bool Flush(TimeSpan now)
    {
        foreach (var lane in _lanes.Values)
        {
            // While one node keeps clients waiting, the answer of another may serve them.
            if (lane.IsStill(now)) _hurriedUntil = now + Hurry;
            if (lane.IsAwaited && lane.IsReady(now)) lane.Drain(now, send);
        }
        var isEmpty = true;
        foreach (var lane in _lanes.Values)
        {
            if (lane.IsReady(now, isHurried: now < _hurriedUntil)) lane.Drain(now, send);
            isEmpty &= !lane.HasWaiting;
        }
        return isEmpty;
    }

    private Lane<TItem> LaneOf(NodeId node) => _lanes.Find(node) ?? _lanes.Add(node, new Lane<TItem>(node, limits));
}
