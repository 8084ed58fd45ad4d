using Akka.Dispatch;
using Dynamo.Remoting.Tests.Support;

namespace Dynamo.Remoting.Tests;

public sealed class ThreadsExecutorTests
{
    [Fact]
    public async Task As_many_turns_as_there_are_threads_may_block_at_a_time()
    {
        const int threads = 4;
        var executor = new ThreadsExecutor("test", threads);
        using var all = new Barrier(threads);
        var met = Enumerable.Range(0, threads).Select(_ => Queue(executor, () => Assert.True(all.SignalAndWait(Given.Long)))).ToArray();
        await Task.WhenAll(met).WaitAsync(Given.Long);
        executor.Shutdown();
    }

    [Fact]
    public async Task One_thread_runs_turns_in_order()
    {
        var executor = new ThreadsExecutor("test", threads: 1);
        var seen = new List<int>();
        await Task.WhenAll(Enumerable.Range(0, 1000).Select(i => Queue(executor, () => seen.Add(i)))).WaitAsync(Given.Long);
        Assert.Equal(Enumerable.Range(0, 1000), seen);
        executor.Shutdown();
    }

    [Fact]
    public async Task No_wake_up_is_lost_while_threads_fall_asleep()
    {
        var executor = new ThreadsExecutor("test", threads: 3);
        using var pair = new Barrier(2);
        for (var round = 0; round < 2000; round++)
            await Task.WhenAll(Queue(executor, Meet), Queue(executor, Meet)).WaitAsync(Given.Long);
        executor.Shutdown();

        void Meet() => Assert.True(pair.SignalAndWait(Given.Long));
    }

    [Fact]
    public async Task A_shutdown_ends_every_thread()
    {
        const int count = 3;
        var executor = new ThreadsExecutor("test", count);
        var threads = new Thread[count];
        using var all = new Barrier(count);
        await Task.WhenAll(Enumerable.Range(0, count).Select(i => Queue(executor, () =>
        {
            threads[i] = Thread.CurrentThread;
            Assert.True(all.SignalAndWait(Given.Long));
        }))).WaitAsync(Given.Long);
        executor.Shutdown();
        Assert.All(threads, thread => Assert.True(thread.Join(Given.Long)));
    }

    [Fact]
    public async Task Turns_queued_before_a_shutdown_run_and_later_ones_are_rejected()
    {
        var executor = new ThreadsExecutor("test", threads: 1);
        using var release = new ManualResetEventSlim();
        var first = Queue(executor, () => Assert.True(release.Wait(Given.Long)));
        var second = Queue(executor, () => { });
        executor.Shutdown();
        Assert.Throws<RejectedExecutionException>(() => executor.Execute(new Turn(() => { })));
        release.Set();
        await Task.WhenAll(first, second).WaitAsync(Given.Long);
    }

    private static Task Queue(ThreadsExecutor executor, Action action)
    {
        var task = new Task(action, TaskCreationOptions.RunContinuationsAsynchronously);
        executor.Execute(new Turn(task.RunSynchronously));
        return task;
    }
}
