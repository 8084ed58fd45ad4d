using System.Collections.Concurrent;
using Akka.Dispatch;
using Dynamo.Remoting.Tests.Support;

namespace Dynamo.Remoting.Tests;

public sealed class BurstExecutorTests
{
    [Fact]
    public void Waking_a_thread_needs_no_memory()
    {
        var executor = new BurstExecutor("test", maxThreads: 1);
        var runs = 0;
        var turn = new Turn(() => runs++);
        var allocated = 0L;

        // The first round lets the queues grow.
        for (var round = 0; round < 2; round++)
        {
            Burst.Run(() =>
            {
                var before = GC.GetAllocatedBytesForCurrentThread();
                executor.Execute(turn);
                allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            });
        }

        Assert.Equal(2, runs);
        Assert.Equal(0, allocated);
    }

    [Fact]
    public async Task Every_turn_runs_once_whichever_thread_queues_it()
    {
        const int askers = 4;
        const int turns = 50_000;
        var executor = new BurstExecutor("test", maxThreads: 2);
        var runs = new int[askers * turns];
        var (left, done) = (runs.Length, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        await Task.WhenAll(Enumerable.Range(0, askers).Select(asker => Task.Run(() =>
        {
            for (var i = 0; i < turns; i++)
            {
                var turn = (asker * turns) + i;
                executor.Execute(new Turn(() =>
                {
                    Interlocked.Increment(ref runs[turn]);
                    if (Interlocked.Decrement(ref left) == 0) done.SetResult();
                }));
            }
        })));
        await done.Task.WaitAsync(Given.Long);
        Assert.All(runs, times => Assert.Equal(1, times));
    }

    [Fact]
    public async Task A_turn_queued_by_a_turn_runs_after_it_on_the_same_thread()
    {
        var executor = new BurstExecutor("test", maxThreads: 1);
        var seen = new ConcurrentQueue<(string What, int Thread)>();
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        executor.Execute(new Turn(() =>
        {
            executor.Execute(new Turn(() =>
            {
                seen.Enqueue(("second", Environment.CurrentManagedThreadId));
                done.SetResult();
            }));
            seen.Enqueue(("first", Environment.CurrentManagedThreadId));
        }));
        await done.Task.WaitAsync(Given.Long);
        Assert.Equal(["first", "second"], seen.Select(s => s.What));
        Assert.Single(seen.Select(s => s.Thread).Distinct());
    }

    [Fact]
    public void What_a_thread_causes_runs_on_it_once_it_is_done()
    {
        var executor = new BurstExecutor("test", maxThreads: 1);
        var seen = new List<(string What, int Thread)>();
        Burst.Run(() =>
        {
            executor.Execute(new Turn(() => seen.Add(("turn", Environment.CurrentManagedThreadId))));
            seen.Add(("code", Environment.CurrentManagedThreadId));
        });
        Assert.Equal([("code", Environment.CurrentManagedThreadId), ("turn", Environment.CurrentManagedThreadId)], seen);
    }

    [Fact]
    public async Task Another_thread_helps_when_turns_queue_behind_a_slow_one()
    {
        var executor = new BurstExecutor("test", maxThreads: 2);
        using var release = new ManualResetEventSlim();
        // A helper that empties the queue leaves, and a few later turns would not bring it back.
        using var queued = new ManualResetEventSlim();
        var (left, done) = (500, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        var slow = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        executor.Execute(new Turn(() =>
        {
            release.Wait(Given.Long);
            slow.SetResult();
        }));
        for (var i = 0; i < 500; i++)
        {
            executor.Execute(new Turn(() =>
            {
                queued.Wait(Given.Long);
                if (Interlocked.Decrement(ref left) == 0) done.SetResult();
            }));
        }
        queued.Set();
        try
        {
            await done.Task.WaitAsync(Given.Long);
        }
        finally
        {
            // It waits with the event, which must outlive it.
            release.Set();
            await slow.Task.WaitAsync(Given.Long);
        }
    }
}
