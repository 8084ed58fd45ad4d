namespace Dynamo.Client;

/// <summary>
/// Decides the order of one key's operations. They stand in the order of their calls: first those that share the running
/// one's write, then the running one, and then the queued ones. Not thread-safe.
/// </summary>
internal sealed class KeyQueue
{
    private readonly LinkedList<Turn> _turns = [];

    public bool IsEmpty => _turns.Count == 0;

    /// <returns>True: the operation must run now.</returns>
    public bool Add(Turn turn)
    {
        turn.State = IsEmpty ? TurnState.Running : TurnState.Queued;
        _turns.AddLast(turn.Place);
        return turn.State == TurnState.Running;
    }

    /// <summary>Takes out a cancelled operation.</summary>
    /// <returns>False: it runs or has ended.</returns>
    public bool TryWithdraw(Turn turn)
    {
        if (turn.State is not (TurnState.Queued or TurnState.Sharing)) return false;
        Remove(turn);
        return true;
    }

    /// <summary>Takes out an operation that has waited for too long.</summary>
    /// <returns>False: it is no longer queued.</returns>
    public bool TryGiveUp(Turn turn) => turn.State == TurnState.Queued && TryWithdraw(turn);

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

    // Of the first operation and the neighbours that share a write with it, the last one runs.
    private Turn? StartNext()
    {
        if (_turns.First?.Value is not { } last) return null;
        while (last.Place.Next?.Value is { } next && next.State == last.State && next.Replaces(last))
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
