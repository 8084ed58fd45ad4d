using Dynamo.Client.Proxy;

namespace Dynamo.Client;

/// <summary>
/// The running and waiting operations of one key. Their blocked callers complete the running one's calls, so that no
/// wait for a turn depends on the thread pool.
/// </summary>
/// <param name="gate">Hold it for all members but <see cref="TryPost"/>.</param>
internal sealed class KeyQueue(Lock gate) : ICompleter
{
    private LinkedList<Turn>? _waiting;
    private List<BlockedCaller>? _blocked;

    // The latest call that was left to the thread pool.
    private Call? _pooled;

    // More than one only after a wait has run out.
    private int _running;

    public bool IsIdle => _running == 0;

    public void Add(Turn turn)
    {
        if (turn.Caller is { } caller)
        {
            (_blocked ??= []).Add(caller);
            // The pool may have no thread left for it. Completing a call twice is harmless.
            if (_pooled is { IsOver: false } call) caller.TryPost(call);
        }
        if (IsIdle)
        {
            _running++;
            return;
        }
        turn.Wait = new();
        turn.IsWaiting = true;
        turn.Place = (_waiting ??= []).AddLast(turn);
    }

    /// <returns>False: the operation has started or ended.</returns>
    public bool TryWithdraw(Turn turn)
    {
        if (!turn.IsWaiting) return false;
        if (turn.Place is not null) Dequeue(turn);
        Forget(turn);
        return true;
    }

    /// <summary>Takes a queued operation and the later neighbours that share a write with it.</summary>
    /// <returns>The last of them, which must run. Null: the operation is not queued.</returns>
    public Turn? Start(Turn? first)
    {
        if (first?.Place is null) return null;
        List<Turn> sharing = [first];
        while (sharing[^1].Place!.Next?.Value is { } next && next.Replaces(first)) sharing.Add(next);
        sharing.ForEach(Dequeue);
        _running++;
        return LastOf(sharing);
    }

    /// <summary>Ends a running operation. If it has taken the place of others, they end with it.</summary>
    /// <param name="turn">The operation.</param>
    /// <param name="replacesOthers">False: the latest of the others runs in its place.</param>
    /// <returns>The operation that must run now, and the others that have ended.</returns>
    public (Turn? Next, List<Turn>? Replaced) End(Turn turn, bool replacesOthers)
    {
        Forget(turn);
        turn.Replaced?.RemoveAll(earlier => !earlier.IsWaiting);
        if (!replacesOthers && turn.Replaced is { Count: > 0 } others) return (LastOf(others), null);
        turn.Replaced?.ForEach(Forget);
        _running--;
        return (IsIdle ? Start(_waiting?.First?.Value) : null, turn.Replaced);
    }

    public bool TryPost(Call call)
    {
        lock (gate)
        {
            for (var i = 0; i < _blocked?.Count; i++)
            {
                if (_blocked[i].TryPost(call)) return true;
            }
            _pooled = call;
            return false;
        }
    }

    private static Turn LastOf(List<Turn> sharing)
    {
        var last = sharing[^1];
        sharing.RemoveAt(sharing.Count - 1);
        last.IsWaiting = false;
        last.Replaced = sharing;
        return last;
    }

    private void Dequeue(Turn turn)
    {
        _waiting!.Remove(turn.Place!);
        turn.Place = null;
    }

    private void Forget(Turn turn)
    {
        turn.IsWaiting = false;
        if (turn.Caller is { } caller) _blocked!.Remove(caller);
    }
}
