namespace Dynamo.Client.Proxy;

/// <summary>A thread that waits for a task, and meanwhile completes the calls that it has submitted.</summary>
internal sealed class BlockedCaller
{
    [ThreadStatic]
    private static BlockedCaller? t_current;

    // Also the lock of _isDone.
    private readonly Queue<Call> _ended = new();
    private bool _isDone;

    public static BlockedCaller? Current => t_current;

    /// <returns>The task, which has completed.</returns>
    public static T Complete<T>(Func<T> start)
        where T : Task
    {
        var (caller, outer, context) = (new BlockedCaller(), t_current, SynchronizationContext.Current);
        CompletionQueue.NoteBlockedThread();
        t_current = caller;
        // With a context, .NET would queue continuations to it or to the pool.
        SynchronizationContext.SetSynchronizationContext(null);
        Watchdog.AddBlockedCaller();
        try
        {
            var task = start();
            task.ContinueWith(
                _ => caller.Finish(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            while (caller.Next() is { } call) call.Complete();
            return task;
        }
        finally
        {
            caller.Finish();
            Watchdog.RemoveBlockedCaller();
            SynchronizationContext.SetSynchronizationContext(context);
            t_current = outer;
            // Calls remain only if starting threw.
            while (caller.Next() is { } call) call.Complete();
        }
    }

    /// <returns>False: the thread no longer waits.</returns>
    public bool TryPost(Call call)
    {
        lock (_ended)
        {
            if (_isDone) return false;
            _ended.Enqueue(call);
            Monitor.Pulse(_ended);
            return true;
        }
    }

    private Call? Next()
    {
        lock (_ended)
        {
            Call? call;
            while (!_ended.TryDequeue(out call) && !_isDone) Monitor.Wait(_ended);
            return call;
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
