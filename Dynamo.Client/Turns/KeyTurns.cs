using System.Runtime.InteropServices;
using Dynamo.Client.Proxy;
using Dynamo.Client.Timing;

namespace Dynamo.Client.Turns;

/// <summary>
/// Runs the operations on one key in the order of their calls (docs/decisions/clients.md). Only an update may pass
/// another update, to share a put. An operation that does not get its turn in time fails as overloaded. Thread-safe.
/// </summary>
internal sealed class KeyTurns(ClientClock clock)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<DynamoKey, BusyKey> _busy = [];

    /// <summary>Whether an operation on the key runs.</summary>
    public bool IsBusy(DynamoKey key)
    {
        lock (_gate) return _busy.ContainsKey(key);
    }

    /// <param name="key">The key.</param>
    /// <param name="turn">
    /// Writes of an equal kind that wait next to each other get the result of the last one, and only that one runs. If
    /// it throws or is invalid, the one before it runs too. An update that another one's round settles does not run.
    /// </param>
    /// <param name="operation">
    /// Puts the key's blocked callers into its requests' settings, and observes the cancellation itself. Its turn ends with its task.
    /// </param>
    /// <param name="maxWait">The longest wait for the turn.</param>
    /// <param name="cancellation">Ends the wait for the turn.</param>
    public async Task<DynamoResult<T>> RunAsync<T>(
        DynamoKey key, Turn<T> turn, Func<BlockedCallers, Task<DynamoResult<T>>> operation, TimeSpan maxWait,
        CancellationToken cancellation)
        where T : class
    {
        var caller = turn.Caller;
        var (busy, isFirst) = Enter(key, turn);
        busy.Blocked.Add(caller);
        // The wait for the turn, and then the get and the put of another caller that has taken the operation.
        caller?.ExpectWait(3 * maxWait);
        if (!isFirst) await WaitAsync(busy.Queue, turn, maxWait, cancellation).ConfigureAwait(false);
        var mustRun = turn.State == TurnState.Running;
        var outcome = mustRun ? StartAsync(operation, busy.Blocked) : turn.Outcome ?? WithoutTurn<T>(key, maxWait, cancellation);
        await ((Task)outcome).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        busy.Blocked.Remove(caller);
        if (mustRun)
        {
            var replacesOthers = outcome.IsCompletedSuccessfully
                && (await outcome.ConfigureAwait(false)).Error is not DynamoBadRequestException;
            Leave(key, turn, outcome, replacesOthers);
        }
        // The caller's code may block, so it must not run on a thread that another operation has lent.
        if (!isFirst || caller != BlockedCaller.Current) await clock.Yield(caller);
        return await outcome.ConfigureAwait(false);
    }

    /// <summary>Takes the turn of an idle key, for an operation on many keys. Call <see cref="End"/> afterwards.</summary>
    /// <returns>Null: an operation on the key runs.</returns>
    public Turn? TryBegin(DynamoKey key)
    {
        var turn = new Turn<object>(kind: null);
        lock (_gate) return _busy.ContainsKey(key) || !Enter(key, turn).IsFirst ? null : turn;
    }

    /// <summary>Ends a turn that <see cref="TryBegin"/> has given.</summary>
    public void End(DynamoKey key, Turn turn) => Dequeue(key, turn, replacesOthers: false).Next?.EndWait();

    /// <summary>The <see cref="KeyQueue.LastNumber"/> of a key whose turn the caller has.</summary>
    public long LastNumberOf(DynamoKey key)
    {
        lock (_gate) return _busy[key].Queue.LastNumber;
    }

    /// <inheritdoc cref="KeyQueue.Take"/>
    public List<Turn> Take(Turn running)
    {
        lock (_gate) return KeyQueue.Take(running);
    }

    /// <inheritdoc cref="KeyQueue.GiveBack" path="/summary"/>
    public void GiveBack(DynamoKey key, List<Turn> taken)
    {
        List<Turn> ended;
        lock (_gate) ended = _busy[key].Queue.GiveBack(taken);
        foreach (var turn in ended) turn.EndWait();
    }

    // Turns an exception before the operation's first await into a failed task.
    private static async Task<T> StartAsync<T>(Func<BlockedCallers, Task<T>> operation, BlockedCallers waiters) =>
        await operation(waiters).ConfigureAwait(false);

    private static Task<DynamoResult<T>> WithoutTurn<T>(DynamoKey key, TimeSpan maxWait, CancellationToken cancellation)
        where T : class
    {
        if (cancellation.IsCancellationRequested) return Task.FromCanceled<DynamoResult<T>>(cancellation);
        var overloaded = new DynamoOverloadedException(
            $"this call has waited for {maxWait.TotalSeconds:0.###}s behind the client's earlier calls on the key {key}: "
            + "it had no effect");
        return Task.FromResult(new DynamoResult<T>(null, overloaded));
    }

    private (BusyKey Busy, bool IsFirst) Enter(DynamoKey key, Turn turn)
    {
        lock (_gate)
        {
            var busy = CollectionsMarshal.GetValueRefOrAddDefault(_busy, key, out _) ??= new(new(), new());
            return (busy, busy.Queue.Add(turn));
        }
    }

    private void Leave<T>(DynamoKey key, Turn<T> turn, Task<DynamoResult<T>> outcome, bool replacesOthers)
        where T : class
    {
        var (replaced, next) = Dequeue(key, turn, replacesOthers);
        // These go first, so that their callers do not take on the next operation's calls.
        foreach (var earlier in replaced.Cast<Turn<T>>())
        {
            earlier.Outcome = outcome;
            earlier.EndWait();
        }
        next?.EndWait();
    }

    private (IReadOnlyList<Turn> Replaced, Turn? Next) Dequeue(DynamoKey key, Turn turn, bool replacesOthers)
    {
        lock (_gate)
        {
            var queue = _busy[key].Queue;
            var ended = queue.End(turn, replacesOthers);
            if (queue.IsEmpty) _busy.Remove(key);
            return ended;
        }
    }

    private async Task WaitAsync(KeyQueue queue, Turn turn, TimeSpan maxWait, CancellationToken cancellation)
    {
        var timer = new CancellationTokenSource();
        _ = GiveUpLaterAsync();
        var registration = cancellation.Register(() => TryLeave(isCancelled: true));
        await turn.Wait.ConfigureAwait(false);
        registration.Unregister();
        timer.CancelInline();

        async Task GiveUpLaterAsync()
        {
            if (await clock.TryPauseAsync(maxWait, timer.Token).ConfigureAwait(false)) TryLeave(isCancelled: false);
        }

        void TryLeave(bool isCancelled)
        {
            lock (_gate)
            {
                if (!queue.TryLeave(turn, isCancelled)) return;
            }
            turn.EndWait();
        }
    }

    private sealed record BusyKey(KeyQueue Queue, BlockedCallers Blocked);
}
