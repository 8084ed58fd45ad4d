using Dynamo.Core.DataTypes;

namespace Dynamo.Core.Links;

/// <summary>One link's place in a node's journal, and the span of time for which the journal vouches.</summary>
internal sealed class JournalCursor(long position)
{
    // In a cut, later marks are dropped. The recovery point then catches up in one step.
    private const int MaxMarks = 10_000;

    private readonly Queue<(TimeSpan At, long Head)> _marks = [];
    private readonly Queue<long> _inFlight = [];
    private readonly HashSet<long> _done = [];

    /// <summary>The peer needs nothing before this position.</summary>
    public long Confirmed { get; private set; } = position;

    public long Next { get; private set; } = position;

    public int PagesInFlight => _inFlight.Count - _done.Count;

    /// <inheritdoc cref="LinkProgress.JournalFrom"/>
    public TimeSpan? From { get; private set; }

    /// <inheritdoc cref="LinkProgress.ShippedTo"/>
    public TimeSpan? ShippedTo { get; private set; }

    /// <summary>Leaves the writes that were acknowledged before a time to tree comparison.</summary>
    public void Disown(TimeSpan before) => From = From > before ? From : before;

    /// <summary>Every write that was acknowledged before a time lies before a position.</summary>
    public void Mark(TimeSpan at, long head)
    {
        if (_marks.Count < MaxMarks) _marks.Enqueue((at, head));
        Settle();
    }

    public void Sending(long end) => _inFlight.Enqueue(Next = end);

    /// <summary>Pages may end in any order.</summary>
    public void Sent(long end)
    {
        _done.Add(end);
        Settle();
    }

    private void Settle()
    {
        while (_inFlight.TryPeek(out var end) && _done.Remove(end)) Confirmed = _inFlight.Dequeue();
        while (_marks.TryPeek(out var mark) && mark.Head <= Confirmed) ShippedTo = _marks.Dequeue().At;
    }
}
