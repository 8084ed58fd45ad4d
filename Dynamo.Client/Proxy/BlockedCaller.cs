namespace Dynamo.Client.Proxy;

/// <summary>A thread that waits for a task, and meanwhile completes the calls that it has submitted.</summary>
internal sealed class BlockedCaller
{
    // No timer fires without a pool thread, so the requests' own timeouts cannot end a wait for the pool.
    private static readonly TimeSpan PoolCheckInterval = TimeSpan.FromSeconds(2);

    [ThreadStatic]
    private static BlockedCaller? t_current;

    // Also the lock of _isDone.
    private readonly Queue<Action> _ended = new();
    private bool _isDone;

    // Until then, a request or a turn that the caller waits for is within its timeout.
    private long _waitsUntilMs;

    public static BlockedCaller? Current => t_current;

    /// <returns>The task, which has completed.</returns>
    /// <exception cref="DynamoUnavailableException">The task waits for a pool that is at its maximum and stands still.</exception>
    public static T Complete<T>(Func<T> start)
        where T : Task
    {
        var (caller, outer, context) = (new BlockedCaller(), t_current, SynchronizationContext.Current);
        SiteConnection.NoteBlockedThread();
        t_current = caller;
        // With a context, .NET would queue continuations to it or to the pool.
        SynchronizationContext.SetSynchronizationContext(null);
        Watchdog.AddBlockedCaller();
        try
        {
            var task = start();
            task.ContinueWith(
                _ => caller.Finish(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            while (caller.Next() is { } work) work();
            return task;
        }
        finally
        {
            caller.Finish();
            Watchdog.RemoveBlockedCaller();
            SynchronizationContext.SetSynchronizationContext(context);
            t_current = outer;
            // Calls remain only if starting threw.
            while (caller.Next() is { } work) work();
        }
    }

    /// <summary>The caller does not give up before such a timeout has passed. Call on its own thread.</summary>
    public void ExpectWait(TimeSpan timeout) =>
        _waitsUntilMs = Math.Max(_waitsUntilMs, Environment.TickCount64 + (long)timeout.TotalMilliseconds);

    /// <returns>False: the thread no longer waits.</returns>
    public bool TryPost(Action work)
    {
        lock (_ended)
        {
            if (_isDone) return false;
            _ended.Enqueue(work);
            Monitor.Pulse(_ended);
            return true;
        }
    }

    private Action? Next()
    {
        lock (_ended)
        {
            Action? work;
            var poolProgress = -1L;
            while (!_ended.TryDequeue(out work) && !_isDone)
            {
                if (Monitor.Wait(_ended, PoolCheckInterval) || _ended.Count > 0 || _isDone) continue;
                var isStuck = poolProgress == ThreadPool.CompletedWorkItemCount && PoolStarvation.IsExhausted;
                if (isStuck && Environment.TickCount64 >= _waitsUntilMs) throw PoolStarvation.GaveUp();
                poolProgress = ThreadPool.CompletedWorkItemCount;
            }
            return work;
        }
    }

    private void Finish()
    {
        lock (_ended)
        {
            _isDone = true;
            Monitor.Pulse(_ended);
        }
    }
}
