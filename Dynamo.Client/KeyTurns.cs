using System.Runtime.InteropServices;
using Dynamo.Client.Proxy;

namespace Dynamo.Client;

/// <summary>
/// Runs the operations on one key in the order of their calls (docs/decisions/requests.md). An operation whose wait has
/// run out starts out of turn. Thread-safe.
/// </summary>
internal sealed class KeyTurns(ClientClock clock)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<DynamoKey, KeyQueue> _queues = [];

    /// <param name="key">The key.</param>
    /// <param name="operation">Puts the completer into its requests' settings, and observes the cancellation itself.</param>
    /// <param name="maxWait">The longest wait for the turn.</param>
    /// <param name="cancellation">Ends the wait.</param>
    public Task<T> RunAsync<T>(
        DynamoKey key, Func<ICompleter, Task<T>> operation, TimeSpan maxWait, CancellationToken cancellation) =>
        RunAsync(key, new Turn(kind: null), operation, static _ => false, maxWait, cancellation);

    /// <summary>
    /// Writes of an equal kind that wait next to each other get the result of the last one, and only that one runs. If it
    /// throws or is invalid, the one before it runs too.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="kind">Null: the write shares no other.</param>
    /// <param name="write">As an operation, but once it has sent its write, it must wait for the response.</param>
    /// <param name="maxWait">The longest wait for the turn.</param>
    /// <param name="cancellation">Ends the returned task at once. A running write keeps its turn.</param>
    public Task<DynamoResult<T>> WriteAsync<T>(
        DynamoKey key, object? kind, Func<ICompleter, Task<DynamoResult<T>>> write, TimeSpan maxWait,
        CancellationToken cancellation)
        where T : class
    {
        var result = RunAsync(
            key, new Turn(kind), write, static ended => ended.Error is not DynamoBadRequestException, maxWait, cancellation);
        return result.WaitAsync(cancellation);
    }

    private static async Task<T> StartAsync<T>(Func<ICompleter, Task<T>> operation, ICompleter completer) =>
        await operation(completer).ConfigureAwait(false);

    private async Task<T> RunAsync<T>(
        DynamoKey key, Turn turn, Func<ICompleter, Task<T>> operation, Func<T, bool> replacesOthers, TimeSpan maxWait,
        CancellationToken cancellation)
    {
        var queue = Enter(key, turn);
        var outcome = turn.Wait is null ? null : await WaitAsync<T>(queue, turn, maxWait, cancellation).ConfigureAwait(false);
        if (outcome is null)
        {
            outcome = StartAsync(operation, queue);
            await ((Task)outcome).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var isShared = outcome.IsCompletedSuccessfully && replacesOthers(await outcome.ConfigureAwait(false));
            Leave(key, queue, turn, isShared ? outcome : null);
        }
        // The caller's code may block, so it must not run on a thread that another operation has lent.
        if (turn.Wait is not null || turn.Caller != BlockedCaller.Current) await clock.Yield(turn.Caller);
        return await outcome.ConfigureAwait(false);
    }

    private KeyQueue Enter(DynamoKey key, Turn turn)
    {
        lock (_gate)
        {
            var queue = CollectionsMarshal.GetValueRefOrAddDefault(_queues, key, out _) ??= new(_gate);
            queue.Add(turn);
            return queue;
        }
    }

    private void Leave(DynamoKey key, KeyQueue queue, Turn turn, Task? shared)
    {
        Turn? next;
        List<Turn>? replaced;
        lock (_gate)
        {
            (next, replaced) = queue.End(turn, replacesOthers: shared is not null);
            if (queue.IsIdle) _queues.Remove(key);
        }
        next?.Wait!.SetResult(null);
        if (replaced is null) return;
        foreach (var earlier in replaced) earlier.Wait!.SetResult(shared);
    }

    /// <returns>The operation's outcome, if it was cancelled or replaced. Null: it must run.</returns>
    private async Task<Task<T>?> WaitAsync<T>(KeyQueue queue, Turn turn, TimeSpan maxWait, CancellationToken cancellation)
    {
        var timer = new CancellationTokenSource();
        _ = StartOutOfTurnAsync(queue, turn, maxWait, timer.Token);
        var registration = cancellation.Register(Withdraw);
        var outcome = await turn.Wait!.Task.ConfigureAwait(false);
        registration.Unregister();
        timer.CancelInline();
        return (Task<T>?)outcome;

        void Withdraw()
        {
            lock (_gate)
            {
                if (!queue.TryWithdraw(turn)) return;
            }
            turn.Wait!.SetResult(Task.FromCanceled<T>(cancellation));
        }
    }

    private async Task StartOutOfTurnAsync(KeyQueue queue, Turn turn, TimeSpan delay, CancellationToken cancellation)
    {
        if (!await clock.TryPauseAsync(delay, cancellation).ConfigureAwait(false)) return;
        Turn? late;
        lock (_gate) late = queue.Start(turn);
        late?.Wait!.SetResult(null);
    }
}
