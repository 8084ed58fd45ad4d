using System.Collections.Concurrent;
using Akka.Configuration;
using Akka.Dispatch;

namespace Dynamo.Remoting;

/// <summary>
/// Makes the executor of a dispatcher whose actors run in bursts, on as few threads as keep up: <c>executor = "Dynamo.Remoting.BurstExecutorConfigurator,
/// Dynamo.Remoting"</c>. For actors that never block. <c>burst-executor.max-threads</c> bounds the threads; 0 is half of the processors.
/// <c>burst-executor.backlog</c> is the number of waiting turns per running thread from which another thread joins.
/// </summary>
internal sealed class BurstExecutorConfigurator(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id)
    {
        var max = Config.GetInt("burst-executor.max-threads", 0);
        var backlog = Config.GetInt("burst-executor.backlog", BurstExecutor.UsualBacklog);
        return new BurstExecutor(id, max > 0 ? max : BurstExecutor.UsualThreads, backlog)
        {
            IsFifo = Config.GetBoolean("burst-executor.fifo"),
        };
    }
}

/// <summary>
/// Runs turns from one queue on one thread while that keeps up, and on further threads when turns gather: waking a thread for a turn costs more than most turns
/// do.
/// </summary>
internal sealed class BurstExecutor(string id, int maxThreads, int backlog = BurstExecutor.UsualBacklog)
    : ExecutorService(id), IThreadPoolWorkItem
{
    /// <summary>Waiting turns per running thread before another thread is woken.</summary>
    public const int UsualBacklog = 64;

    // Turns that run before their output is sent.
    private const int TurnsAtATime = 64;

    /// <summary>The default maximum of threads: half of the processors.</summary>
    public static int UsualThreads { get; } = Math.Max(1, Environment.ProcessorCount / 2);

    /// <summary>A woken thread starts after the pool's queued work, so that the turns which that work adds run together.</summary>
    public bool IsFifo { get; init; }

    private readonly ConcurrentQueue<IRunnable> _turns = new();
    private int _threads;

    public override void Execute(IRunnable run)
    {
        _turns.Enqueue(run);
        // Either a thread that is about to leave must see the turn, or this thread must see it leave.
        Interlocked.MemoryBarrier();
        Wake();
    }

    /// <summary>Queued turns still run: there is nothing to close.</summary>
    public override void Shutdown()
    {
    }

    // The executor is its own work item, so that waking a thread allocates nothing.
    void IThreadPoolWorkItem.Execute()
    {
        var isOuter = Burst.TryBegin();
        RunTurns();
        if (isOuter) Burst.End();
    }

    private void Wake()
    {
        var threads = Volatile.Read(ref _threads);
        while (threads == 0 || (threads < maxThreads && _turns.Count > threads * backlog))
        {
            var seen = Interlocked.CompareExchange(ref _threads, threads + 1, threads);
            if (seen == threads)
            {
                StartThread();
                return;
            }
            threads = seen;
        }
    }

    private void StartThread()
    {
        try
        {
            Burst.Later(this, goesFirst: !IsFifo);
        }
        // A queue could not grow. While a thread is counted that never started, no later turn would wake one.
        catch (OutOfMemoryException)
        {
            Interlocked.Decrement(ref _threads);
            throw;
        }
    }

    private void RunTurns()
    {
        for (var i = 0; i < TurnsAtATime; i++)
        {
            if (!_turns.TryDequeue(out var turn))
            {
                Interlocked.Decrement(ref _threads);
                if (!_turns.IsEmpty) Wake();
                return;
            }
            turn.Run();
        }
        Burst.Later(this);
    }
}
