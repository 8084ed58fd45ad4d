using Dynamo.Core.Calls;

namespace Dynamo.Actors.Coordinator;

/// <summary>The puts that wait for the local store and may go to another replica instead, oldest first.</summary>
internal sealed class QueuedPuts(RequestContext context)
{
    private readonly Queue<QuorumPut> _puts = [];
    private TimeSpan _nextScan;

    public int Count => _puts.Count;

    public void Add(QuorumPut put) => _puts.Enqueue(put);

    /// <summary>Relays the puts that the store has not applied yet, if it lags.</summary>
    public void RelayLate()
    {
        while (_puts.TryPeek(out var put) && !put.IsQueued) _puts.Dequeue();
        var now = context.Now;
        if (Count == 0 || now < _nextScan || !context.Stores.Lags.Avoids(context.View.Self, Steering.ShortLag, now)) return;
        _nextScan = now + Replicas.Linger;
        for (var left = Count; left > 0; left--)
            if (_puts.Dequeue() is { IsQueued: true } put && !put.TryWithdraw()) _puts.Enqueue(put);
    }
}
