using Dynamo.Storage.Cache;

namespace Dynamo.Storage.Store;

/// <summary>One of a group of independent reads. It does not throw.</summary>
/// <returns>The result to cache, if any.</returns>
internal delegate CacheFill? GroupRead(int index);

/// <summary>Decides when and on which threads a store's preloads run.</summary>
internal interface IReadDriver : IDisposable
{
    /// <summary>Starts a group of at least one read.</summary>
    /// <param name="done">Called after the last read, on any thread. It must not block.</param>
    void Start(int count, GroupRead read, Action done);

    /// <summary>Like <see cref="Start"/>, and waits for the reads.</summary>
    void Run(int count, GroupRead read);
}

/// <summary>Runs reads in order of arrival, on threads that start on demand and sleep without spinning.</summary>
/// <remarks>
/// A thread that takes a read wakes the next thread, and only one wake-up is pending at a time. So threads that block
/// on the disk are joined by more, while busy CPUs slow the growth.
/// </remarks>
internal sealed class ReadThreads : IReadDriver
{
    private const int StackBytes = 512 << 10;

    private readonly Lock _lock = new();
    private readonly Queue<Group> _groups = [];
    private readonly Stack<Sleeper> _sleepers = [];
    private readonly int _maxThreads;
    private int _awake = 1;
    private bool _isWaking = true;
    private bool _isClosed;

    public ReadThreads(int maxThreads)
    {
        _maxThreads = maxThreads;
        StartThread();
    }

    public void Start(int count, GroupRead read, Action done)
    {
        Action? wake;
        lock (_lock)
        {
            _groups.Enqueue(new Group(count, read, done));
            wake = NextToWake();
        }
        wake?.Invoke();
    }

    public void Run(int count, GroupRead read)
    {
        var done = new ManualResetEventSlim(initialState: false, spinCount: 0);
        Start(count, read, done.Set);
        done.Wait();
    }

    /// <summary>The threads end once the queued reads are done.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            _isClosed = true;
            while (_sleepers.TryPop(out var sleeper)) sleeper.End();
        }
    }

    // The caller runs the result outside the lock.
    private Action? NextToWake()
    {
        if (_groups.Count == 0 || _isWaking || _awake >= _maxThreads) return null;
        (_isWaking, _awake) = (true, _awake + 1);
        return _sleepers.TryPop(out var sleeper) ? sleeper.Wake : TryStartThread;
    }

    private void StartThread() => new Thread(Work, StackBytes) { Name = "store reader", IsBackground = true }.UnsafeStart();

    private void TryStartThread()
    {
        try
        {
            StartThread();
        }
        catch (OutOfMemoryException)
        {
            // The process may have no more threads. Meanwhile all existing readers may have gone to sleep.
            lock (_lock)
            {
                if (_sleepers.TryPop(out var sleeper)) sleeper.Wake();
                else (_isWaking, _awake) = (false, _awake - 1);
            }
        }
    }

    private void Work()
    {
        var self = new Sleeper();
        do
        {
            lock (_lock) _isWaking = false;
            while (TakeOrRest(self) is var (group, index)) group.Run(index);
        }
        while (self.Sleep());
    }

    /// <returns>Null: the thread no longer counts as awake, and must sleep.</returns>
    private (Group Group, int Index)? TakeOrRest(Sleeper self)
    {
        (Group, int) read;
        Action? wake;
        lock (_lock)
        {
            if (!_groups.TryPeek(out var group))
            {
                _awake--;
                if (_isClosed) self.End();
                else _sleepers.Push(self);
                return null;
            }
            read = (group, group.Started++);
            if (group.Started == group.Count) _groups.Dequeue();
            wake = NextToWake();
        }
        wake?.Invoke();
        return read;
    }

    private sealed class Sleeper
    {
        private readonly ManualResetEventSlim _signal = new(initialState: false, spinCount: 0);
        private volatile bool _isEnded;

        public void Wake() => _signal.Set();

        public void End()
        {
            _isEnded = true;
            _signal.Set();
        }

        /// <returns>False: the thread must end.</returns>
        public bool Sleep()
        {
            _signal.Wait();
            _signal.Reset();
            return !_isEnded;
        }
    }

    private sealed class Group(int count, GroupRead read, Action done)
    {
        private int _finished;

        public int Count => count;

        public int Started { get; set; }

        public void Run(int index)
        {
            read(index)?.Apply(CacheCause.Preload);
            if (Interlocked.Increment(ref _finished) == count) done();
        }
    }
}
