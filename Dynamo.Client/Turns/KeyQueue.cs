namespace Dynamo.Client.Turns;

/// <summary>
/// Decides the order of one key's operations. They stand in the order of their calls: first those that share the running
/// one's write, then the running one, and then the queued ones. Not thread-safe.
/// </summary>
internal sealed class KeyQueue
{
    // Bounds the time that a caller spends on the functions of others.
    private const int MaxTaken = 100;

    // Bounds the search, or a queue of updates that share nothing would cost the square of its length.
    private const int MaxSearched = 1000;

    private readonly LinkedList<Turn> _turns = [];

    public bool IsEmpty => _turns.Count == 0;

    /// <summary>The <see cref="Turn.Number"/> of the latest operation.</summary>
    public long LastNumber { get; private set; }

    /// <returns>True: the operation must run now.</returns>
    public bool Add(Turn turn)
    {
        turn.State = IsEmpty ? TurnState.Running : TurnState.Queued;
        turn.Number = ++LastNumber;
        _turns.AddLast(turn.Place);
        return turn.State == TurnState.Running;
    }

    /// <summary>Takes out an operation that was cancelled, or has waited for too long.</summary>
    /// <returns>False: it runs or has ended, or must wait for the write that has it. A round lets it go at its end.</returns>
    public bool TryLeave(Turn turn, bool isCancelled)
    {
        turn.WantsToLeave |= turn.State == TurnState.Taken;
        var mayLeave = turn.State == TurnState.Queued || (turn.State == TurnState.Sharing && isCancelled);
        if (mayLeave) Remove(turn);
        return mayLeave;
    }

    /// <summary>Gives the running update the queued ones of its kind, up to the next overwrite or remove.</summary>
    public static List<Turn> Take(Turn running)
    {
        List<Turn> taken = [];
        var place = running.Place.Next;
        for (var searched = 0; searched < MaxSearched && taken.Count < MaxTaken && place is { Value.IsUpdate: true }; searched++)
        {
            if (running.SharesWith(place.Value)) taken.Add(place.Value);
            place = place.Next;
        }
        foreach (var turn in taken) turn.State = TurnState.Taken;
        return taken;
    }

    /// <summary>Ends a round. The updates that it has not settled wait again, in their former places.</summary>
    /// <returns>The updates that have left the queue.</returns>
    public List<Turn> GiveBack(List<Turn> taken)
    {
        foreach (var turn in taken) turn.State = TurnState.Queued;
        var ended = taken.FindAll(turn => turn.HasOutcome || turn.WantsToLeave);
        ended.ForEach(Remove);
        return ended;
    }

    /// <summary>Ends the running operation.</summary>
    /// <param name="running">The operation.</param>
    /// <param name="replacesOthers">False: the latest of those that share its write runs in its place.</param>
    /// <returns>The operations that have ended with it, and the one that must run now.</returns>
    public (IReadOnlyList<Turn> Replaced, Turn? Next) End(Turn running, bool replacesOthers)
    {
        Remove(running);
        if (IsEmpty) return ([], null);
        List<Turn> replaced = [];
        while (replacesOthers && _turns.First?.Value is { State: TurnState.Sharing } earlier)
        {
            Remove(earlier);
            replaced.Add(earlier);
        }
        return (replaced, StartNext());
    }

    // Of the first operation and the neighbours that replace it, the last one runs.
    private Turn? StartNext()
    {
        if (_turns.First?.Value is not { } last) return null;
        while (last.Place.Next?.Value is { IsUpdate: false } next && next.State == last.State && next.SharesWith(last))
        {
            last.State = TurnState.Sharing;
            last = next;
        }
        last.State = TurnState.Running;
        return last;
    }

    private void Remove(Turn turn)
    {
        _turns.Remove(turn.Place);
        turn.State = TurnState.Ended;
    }
}
