using System.Runtime.InteropServices;
using Dynamo.Client.Proxy;

namespace Dynamo.Client;

/// <summary>
/// Runs the operations on one key in the order of their calls (docs/decisions/requests.md). An operation that does not
/// get its turn in time fails as overloaded. Thread-safe.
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
    /// <param name="kind">
    /// Writes of an equal kind that wait next to each other get the result of the last one, and only that one runs. If
    /// it throws or is invalid, the one before it runs too. Null: the operation shares no write.
    /// </param>
    /// <param name="operation">
    /// Puts the completer into its requests' settings, and observes the cancellation itself. Its turn ends with its task.
    /// </param>
    /// <param name="maxWait">The longest wait for the turn.</param>
    /// <param name="cancellation">Ends the wait for the turn.</param>
    public async Task<DynamoResult<T>> RunAsync<T>(
        DynamoKey key, object? kind, Func<ICompleter, Task<DynamoResult<T>>> operation, TimeSpan maxWait,
        CancellationToken cancellation)
        where T : class
    {
        var caller = BlockedCaller.Current;
        var turn = new Turn<DynamoResult<T>>(kind);
        var (busy, isFirst) = Enter(key, turn);
        busy.Blocked.Add(caller);
        var outcome = isFirst ? null : await WaitAsync(key, busy.Queue, turn, maxWait, cancellation).ConfigureAwait(false);
        var mustRun = outcome is null;
        outcome ??= StartAsync(operation, busy.Blocked);
        await ((Task)outcome).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        busy.Blocked.Remove(caller);
        if (mustRun)
        {
            var replacesOthers = outcome.IsCompletedSuccessfully
                && (await outcome.ConfigureAwait(false)).Error is not DynamoBadRequestException;
            Leave(key, busy.Queue, turn, outcome, replacesOthers);
        }
        // The caller's code may block, so it must not run on a thread that another operation has lent.
        if (!isFirst || caller != BlockedCaller.Current) await clock.Yield(caller);
        return await outcome.ConfigureAwait(false);
    }

    // Turns an exception before the operation's first await into a failed task.
    private static async Task<T> StartAsync<T>(Func<ICompleter, Task<T>> operation, ICompleter completer) =>
        await operation(completer).ConfigureAwait(false);

    private (BusyKey Busy, bool IsFirst) Enter(DynamoKey key, Turn turn)
    {
        lock (_gate)
        {
            var busy = CollectionsMarshal.GetValueRefOrAddDefault(_busy, key, out _) ??= new(new(), new());
            return (busy, busy.Queue.Add(turn));
        }
    }

    private void Leave<T>(DynamoKey key, KeyQueue queue, Turn<T> turn, Task<T> outcome, bool replacesOthers)
    {
        IReadOnlyList<Turn> replaced;
        Turn? next;
        lock (_gate)
        {
            (replaced, next) = queue.End(turn, replacesOthers);
            if (queue.IsEmpty) _busy.Remove(key);
        }
        // These go first, so that their callers do not take on the next operation's calls.
        foreach (var earlier in replaced.OfType<Turn<T>>()) earlier.EndWith(outcome);
        next?.Start();
    }

    /// <returns>The outcome of an operation that was replaced, was cancelled or has given up. Null: it must run.</returns>
    private async Task<Task<DynamoResult<T>>?> WaitAsync<T>(
        DynamoKey key, KeyQueue queue, Turn<DynamoResult<T>> turn, TimeSpan maxWait, CancellationToken cancellation)
        where T : class
    {
        var timer = new CancellationTokenSource();
        _ = GiveUpLaterAsync();
        var registration = cancellation.Register(Withdraw);
        var outcome = await turn.Wait.ConfigureAwait(false);
        registration.Unregister();
        timer.CancelInline();
        return outcome;

        void Withdraw()
        {
            lock (_gate)
            {
                if (!queue.TryWithdraw(turn)) return;
            }
            turn.EndWith(Task.FromCanceled<DynamoResult<T>>(cancellation));
        }

        async Task GiveUpLaterAsync()
        {
            if (!await clock.TryPauseAsync(maxWait, timer.Token).ConfigureAwait(false)) return;
            lock (_gate)
            {
                if (!queue.TryGiveUp(turn)) return;
            }
            var overloaded = new DynamoOverloadedException(
                $"this call has waited for {maxWait.TotalSeconds:0.###}s behind the client's earlier calls on the key {key}: "
                + "it had no effect");
            turn.EndWith(Task.FromResult(new DynamoResult<T>(null, overloaded)));
        }
    }

    private sealed record BusyKey(KeyQueue Queue, BlockedCallers Blocked);
}
