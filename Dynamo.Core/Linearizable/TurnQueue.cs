namespace Dynamo.Core.Linearizable;

/// <summary>
/// The requests that wait at a coordinator while another has their key's turn. The result of a turn also answers the
/// gets and the failing conditions that were already waiting when the turn began.
/// </summary>
internal sealed class TurnQueue<T>
{
    private Queue<Waiter> _waiting = [];
    private long _arrivals;

    // The turn's state may be older than a write that was acknowledged before a later request arrived.
    private long _arrivalsBeforeTurn;

    public IEnumerable<T> Requests => _waiting.Select(waiter => waiter.Request);

    public void Add(T request, RegisterOperation operation) => _waiting.Enqueue(new(request, operation, ++_arrivals));

    /// <summary>Removes the oldest request, and gives it the turn.</summary>
    /// <returns>Null: no request waits.</returns>
    public Waiter? TakeTurn()
    {
        _arrivalsBeforeTurn = _arrivals;
        return _waiting.TryDequeue(out var next) ? next : null;
    }

    /// <summary>Removes the oldest requests for as long as they are late.</summary>
    public IReadOnlyList<T> TakeLate(Func<T, bool> isLate)
    {
        List<T>? late = null;
        while (_waiting.TryPeek(out var next) && isLate(next.Request)) (late ??= []).Add(_waiting.Dequeue().Request);
        return late ?? (IReadOnlyList<T>)[];
    }

    /// <summary>Removes the requests that the turn's result answers.</summary>
    /// <param name="nowMs">The cluster time. A value that has expired meanwhile needs a round.</param>
    public IReadOnlyList<(T Request, RoundEffect.Decided Result)> TakeAnswered(RoundEffect.Decided turn, long nowMs)
    {
        if (_waiting.Count == 0 || turn.State.HasExpired(nowMs)) return [];
        var answered = new List<(T, RoundEffect.Decided)>();
        var left = new Queue<Waiter>();
        foreach (var waiter in _waiting)
        {
            if (ResultOf(waiter, turn) is { } result) answered.Add((waiter.Request, result));
            else left.Enqueue(waiter);
        }
        _waiting = left;
        return answered;
    }

    private RoundEffect.Decided? ResultOf(Waiter waiter, RoundEffect.Decided turn)
    {
        if (waiter.Arrival > _arrivalsBeforeTurn) return null;
        var refusal = waiter.Operation.WhyNot(turn.State);
        var mayWrite = refusal is null && waiter.Operation != RegisterOperation.Read;
        return mayWrite ? null : turn with { Refusal = refusal };
    }

    /// <param name="Arrival">Counts the requests of this queue, from 1.</param>
    internal sealed record Waiter(T Request, RegisterOperation Operation, long Arrival);
}
