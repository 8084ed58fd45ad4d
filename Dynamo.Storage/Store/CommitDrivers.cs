using System.Diagnostics;

namespace Dynamo.Storage.Store;

/// <summary>Decides when and on which thread a store commits. Dispose closes the writer.</summary>
internal interface ICommitDriver : IDisposable
{
    void Submit(CommitJob job);

    /// <summary>A queued job has finished preloading. Only a store with an <see cref="IReadDriver"/> calls this.</summary>
    void Wake()
    {
    }
}

/// <summary>Commits on the caller's thread, for a back end that neither blocks nor fails.</summary>
internal sealed class InlineDriver(GroupCommit writer) : ICommitDriver
{
    private readonly Lock _lock = new();

    public void Submit(CommitJob job)
    {
        lock (_lock)
        {
            writer.Queue.Add(job);
            if (writer.Prepare()) writer.Commit();
        }
    }

    public void Dispose()
    {
        lock (_lock) writer.Close();
    }
}

/// <summary>Commits on a dedicated thread, which also checks the store's health and starts compactions.</summary>
internal sealed class ThreadDriver : ICommitDriver
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    private readonly GroupCommit _writer;
    private readonly Compactor _compactor;
    private readonly ManualResetEventSlim _hasWork = new(initialState: false, spinCount: 0);
    private readonly Thread _thread;
    private volatile bool _isStopping;

    public ThreadDriver(GroupCommit writer, Compactor compactor)
    {
        (_writer, _compactor) = (writer, compactor);
        _thread = new Thread(Run) { Name = "store writer", IsBackground = true };
        _thread.Start();
    }

    public void Submit(CommitJob job)
    {
        _writer.Queue.Add(job);
        if (!job.IsPreloading) Wake();
    }

    public void Wake() => _hasWork.Set();

    public void Dispose()
    {
        _isStopping = true;
        _hasWork.Set();
        // A caller may close the store in the continuation of its write.
        if (Thread.CurrentThread != _thread) _thread.Join();
        _writer.Close();
    }

    private void Run()
    {
        var clock = Stopwatch.StartNew();
        var (checkAt, checkedAt) = (CheckInterval, TimeSpan.Zero);
        for (; !_isStopping; _hasWork.Reset())
        {
            if (clock.Elapsed is var began && began >= checkAt)
            {
                _writer.CheckHealth();
                _compactor.CompactIfDue();
                _compactor.Pace(began - checkedAt);
                // A recovery that keeps failing blocks reads while it reopens the store: it gets a fifth of the time.
                var backOff = _writer.Failure is null ? TimeSpan.Zero : 4 * (clock.Elapsed - began);
                (checkAt, checkedAt) = (clock.Elapsed + CheckInterval + backOff, began);
            }
            if (_writer.Prepare()) _writer.Commit();
            else _hasWork.Wait(CheckInterval);
        }
    }
}
