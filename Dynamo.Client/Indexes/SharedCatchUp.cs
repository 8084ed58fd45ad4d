namespace Dynamo.Client.Indexes;

/// <summary>Runs one catch-up of an index at a time, for all lookups that wait for one. Thread-safe.</summary>
/// <param name="client">Gives the time.</param>
/// <param name="index">Named in errors.</param>
/// <param name="catchUp">Ends once the index has all writes from before its start.</param>
internal sealed class SharedCatchUp(DynamoClient client, IndexDefinition index, Func<Task> catchUp)
{
    private Task _running = Task.CompletedTask;
    private Task? _next;

    /// <summary>Waits for a run that begins after this call. The run goes on past the deadline.</summary>
    /// <exception cref="DynamoException">The deadline has passed, or the run has failed.</exception>
    public async Task JoinAsync(TimeSpan deadline, CancellationToken stop)
    {
        var (run, left) = (JoinNextRun(), deadline - client.Now);
        if (left > TimeSpan.Zero) await Task.WhenAny(run, client.PauseAsync(left, stop)).ConfigureAwait(false);
        stop.ThrowIfCancellationRequested();
        if (!run.IsCompleted) throw NotCaughtUp();
        await run.ConfigureAwait(false);
    }

    public DynamoUnavailableException NotCaughtUp() =>
        DynamoUnavailableException.IndexNotReady($"the index {index} has not caught up within the timeout");

    // A run that began before the call may miss the caller's writes, so all callers meanwhile share the next one.
    private Task JoinNextRun()
    {
        var own = new TaskCompletionSource();
        if (Interlocked.CompareExchange(ref _next, own.Task, null) is { } joined) return joined;
        _ = RunAsync(own);
        return own.Task;
    }

    private async Task RunAsync(TaskCompletionSource done)
    {
        await Interlocked.Exchange(ref _running, done.Task).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Volatile.Write(ref _next, null);
        var run = catchUp();
        await run.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        done.SetFromTask(run);
    }
}
