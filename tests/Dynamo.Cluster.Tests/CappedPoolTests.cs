using System.Collections.Concurrent;
using System.Diagnostics;
using Dynamo.Client;
using Dynamo.Tests.Support;

namespace Dynamo.Cluster.Tests;

/// <summary>Blocked callers hold every thread that the pool may have. The node has a process, and a pool, of its own.</summary>
[Collection(nameof(Alone))]
public sealed class CappedPoolTests
{
    private const int Callers = 64;
    private static readonly int Threads = Math.Max(16, Environment.ProcessorCount);

    [Fact]
    [Trait("Level", "Gate")]
    public async Task Waiting_for_a_turn_needs_no_free_pool_thread()
    {
        using var node = new HostProcess();
        await node.StartAsync();
        await using var dynamo = await node.ConnectAsync();
        await dynamo.OverwriteAsync("hot", new byte[1]);

        var errors = RunCapped(caller =>
        {
            // No blocked thread of its own completes this call.
            if (caller % 4 == 0) _ = dynamo.OverwriteAsync("hot", new byte[1]);
            if (caller % 8 == 1) BlockingCalls.Run(() => dynamo.RemoveAsync("hot"));
            BlockingCalls.Run(() => dynamo.OverwriteAsync("hot", new byte[4 << 10]));
        });

        Assert.Empty(errors);
        Assert.Single((await dynamo.GetAsync("hot")).Values);
    }

    [Fact]
    [Trait("Level", "Gate")]
    public void Callers_whose_code_needs_the_pool_do_not_wait_for_ever()
    {
        var release = new TaskCompletionSource();

        // The last work item follows the callers, which hold all threads. It runs once one of them gives up.
        var errors = RunCapped(callers: Threads + 1, call: caller =>
        {
            if (caller == Threads) release.SetResult();
            else BlockingCalls.Run(() => release.Task);
        });

        Assert.NotEmpty(errors);
        Assert.All(errors, error => Assert.True(Assert.IsType<DynamoUnavailableException>(error).MayHaveTakenEffect));
    }

    [Fact]
    [Trait("Level", "Gate")]
    public async Task A_slow_request_keeps_its_whole_timeout()
    {
        // It is longer than the wait of a caller without a request.
        var timeout = TimeSpan.FromSeconds(5);
        await using var unanswered = DynamoClient.Create(DynamoClientOptions.Parse($"127.0.0.1:{Cli.FreePorts(1)}"));
        var waits = new ConcurrentBag<TimeSpan>();

        // The last work item waits for a thread.
        var errors = RunCapped(callers: Threads + 1, call: caller =>
        {
            if (caller == Threads) return;
            var began = Stopwatch.GetTimestamp();
            Assert.ThrowsAny<DynamoException>(() => BlockingCalls.Run(() => unanswered.GetAsync("k", new(Timeout: timeout))));
            waits.Add(Stopwatch.GetElapsedTime(began));
        });

        Assert.Empty(errors);
        Assert.All(waits, wait => Assert.True(wait >= timeout * 0.9, $"a caller gave up after {wait}"));
    }

    private static ConcurrentBag<Exception> RunCapped(Action<int> call, int callers = Callers)
    {
        ThreadPool.GetMinThreads(out var min, out var minPorts);
        ThreadPool.GetMaxThreads(out var max, out var maxPorts);
        var (errors, ended) = (new ConcurrentBag<Exception>(), new CountdownEvent(callers));
        try
        {
            Assert.True(ThreadPool.SetMinThreads(Threads, minPorts) && ThreadPool.SetMaxThreads(Threads, maxPorts));
            for (var i = 0; i < callers; i++) ThreadPool.QueueUserWorkItem(Run, i, preferLocal: false);
            Assert.True(ended.Wait(TimeSpan.FromSeconds(30)), $"{ended.CurrentCount} callers have not ended");
            return errors;
        }
        finally
        {
            ThreadPool.SetMaxThreads(max, maxPorts);
            ThreadPool.SetMinThreads(min, minPorts);
        }

        void Run(int caller)
        {
            if (Record.Exception(() => call(caller)) is { } error) errors.Add(error);
            ended.Signal();
        }
    }
}
