using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Requests;

/// <param name="Items">Max items queued or in flight.</param>
/// <param name="BatchBytes">Max size of a batch. A larger item goes alone.</param>
/// <param name="Window">Batches in flight from which the next one waits.</param>
/// <param name="MaxWait">Time after the last send from which a full window no longer blocks.</param>
/// <param name="Linger">How long items that no client awaits are held back to share a message.</param>
/// <param name="MinBatch">Number of items that are sent without lingering.</param>
internal sealed record PeerQueueLimits(
    int Items, int BatchBytes, int Window, TimeSpan MaxWait, TimeSpan Linger, int MinBatch);

/// <summary>
/// Batches the items for one actor of one node. The next batch fills while earlier ones are in flight, so batches grow
/// with load and a single request never waits.
/// </summary>
internal sealed class PeerQueue<T>(NodeId node, PeerQueueLimits limits)
{
    private readonly BatchQueue<T> _queued = new(limits.BatchBytes);
    private int _batchesInFlight;
    private TimeSpan _lastSent;
    private TimeSpan? _lingeringSince;
    private TimeSpan? _silentSince;

    public NodeId Node => node;

    /// <summary>Items queued or in flight.</summary>
    public int Count { get; private set; }

    internal bool HasQueued => _queued.Count > 0;

    internal bool IsAwaited { get; private set; }

    /// <param name="isAwaited">A client waits for the response, so the item must not linger.</param>
    /// <returns>False: the queue is full.</returns>
    public bool TryAdd(T item, int bytes, bool isAwaited)
    {
        if (Count >= limits.Items) return false;
        _queued.Add(item, bytes);
        Count++;
        IsAwaited |= isAwaited;
        return true;
    }

    /// <summary>Call exactly once per batch, when its ask has ended.</summary>
    public void Complete(int items) =>
        (Count, _batchesInFlight, _silentSince) = (Count - items, _batchesInFlight - 1, null);

    internal bool IsStalled(TimeSpan now) => _batchesInFlight > 0 && now - (_silentSince ??= now) > limits.Linger;

    internal void Flush(TimeSpan now, bool mayLinger, Action<PeerQueue<T>, ImmutableArray<T>> send)
    {
        if (!HasQueued) return;
        if (mayLinger && _queued.Count < limits.MinBatch && now - (_lingeringSince ??= now) < limits.Linger) return;
        if (_batchesInFlight >= limits.Window && now - _lastSent < limits.MaxWait) return;
        (_lastSent, IsAwaited, _lingeringSince) = (now, false, null);
        for (; HasQueued; _batchesInFlight++) send(this, _queued.Take());
    }
}

/// <summary>One <see cref="PeerQueue{T}"/> per node.</summary>
internal sealed class PeerQueues<T>(PeerQueueLimits limits, Action<PeerQueue<T>, ImmutableArray<T>> send)
{
    // After one node stalls, nothing lingers for this long: quorums may need the other nodes' responses.
    private readonly TimeSpan _stallMemory = TimeSpan.FromSeconds(1);
    private readonly NodeTable<PeerQueue<T>> _queues = new();
    private TimeSpan _mayLingerFrom;

    public IEnumerable<(NodeId Node, int Count)> Depths => _queues.Values.Select(queue => (queue.Node, queue.Count));

    public PeerQueue<T> this[NodeId node] => _queues.Find(node) ?? _queues.Add(node, new PeerQueue<T>(node, limits));

    /// <summary>Sends every batch that is due, awaited ones first.</summary>
    /// <returns>False: items are held back.</returns>
    public bool Flush(TimeSpan now)
    {
        foreach (var queue in _queues.Values)
        {
            if (queue.IsStalled(now)) _mayLingerFrom = now + _stallMemory;
            if (queue.IsAwaited) queue.Flush(now, mayLinger: false, send);
        }
        var isEmpty = true;
        foreach (var queue in _queues.Values)
        {
            queue.Flush(now, mayLinger: now >= _mayLingerFrom, send);
            isEmpty &= !queue.HasQueued;
        }
        return isEmpty;
    }
}
