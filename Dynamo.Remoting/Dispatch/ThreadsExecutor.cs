using Akka.Configuration;
using Akka.Dispatch;

namespace Dynamo.Remoting;

/// <summary>
/// Makes the executor of a dispatcher with threads of its own: <c>executor = "Dynamo.Remoting.ThreadsExecutorConfigurator, Dynamo.Remoting"</c>. For actors that
/// block, or that must never wait for others. <c>threads</c> is their number, 1 by default.
/// </summary>
internal sealed class ThreadsExecutorConfigurator(Config config, IDispatcherPrerequisites prerequisites) : ExecutorServiceConfigurator(config, prerequisites)
{
    public override ExecutorService Produce(string id) => new ThreadsExecutor(id, Math.Max(1, Config.GetInt("threads", 1)));
}

/// <summary>Runs turns on threads that sleep while there are none. Those of Akka.NET's fork-join-executor spin first, which is half of the CPU of an idle node.</summary>
internal sealed class ThreadsExecutor : ExecutorService
{
    // Also the lock of the fields.
    private readonly Queue<IRunnable> _turns = new();
    private int _sleeping;
    private bool _isClosed;

    public ThreadsExecutor(string id, int threads) : base(id)
    {
        for (var i = 1; i <= threads; i++) new Thread(RunTurns) { IsBackground = true, Name = $"{id[(id.LastIndexOf('.') + 1)..]} {i}" }.Start();
    }

    /// <exception cref="RejectedExecutionException">The executor is shut down.</exception>
    public override void Execute(IRunnable run)
    {
        lock (_turns)
        {
            if (_isClosed) throw new RejectedExecutionException($"{Id} is shut down");
            _turns.Enqueue(run);
            if (_sleeping > 0) Monitor.Pulse(_turns);
        }
    }

    /// <summary>Queued turns still run.</summary>
    public override void Shutdown()
    {
        lock (_turns)
        {
            _isClosed = true;
            Monitor.PulseAll(_turns);
        }
    }

    private void RunTurns()
    {
        while (Next() is { } turn) turn.Run();
    }

    private IRunnable? Next()
    {
        lock (_turns)
        {
            IRunnable? turn;
            while (!_turns.TryDequeue(out turn) && !_isClosed)
            {
                _sleeping++;
                Monitor.Wait(_turns);
                _sleeping--;
            }
            return turn;
        }
    }
}
