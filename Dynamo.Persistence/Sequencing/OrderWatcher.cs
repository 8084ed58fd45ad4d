using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence.Sequencing;

/// <summary>What one poll of the <see cref="OrderWatcher"/> has found.</summary>
/// <param name="Heartbeat">The latest heartbeat.</param>
/// <param name="End">The end of the order; null: it is not known yet.</param>
internal sealed record OrderView(SequencerHeartbeat? Heartbeat, Confirmed? End);

/// <summary>
/// Polls the heartbeat and the end of the order for all queries of a process, for as long as it has any. Thread-safe.
/// </summary>
internal sealed class OrderWatcher(IRecords records)
{
    private static readonly TimeSpan StartInterval = Standby.BeatInterval / 4;
    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);
    private static readonly ReplayStart FromStart = new(1) { IsPoll = true };

    private readonly EventOrder _order = new(records);
    private readonly Lock _lock = new();
    private readonly List<Watch> _watches = [];
    private bool _isRunning;
    private volatile SequencerLag _lag = new(records);
    private volatile bool _hasLag;
    private volatile bool _wasUsed;
    private bool _isStalled;
    private long _generation;
    private ReplayStart _wanted = FromStart;
    private Confirmed? _end;

    /// <summary>The sequencer's lag; null: this process has no query.</summary>
    public TimeSpan? Lag => _hasLag ? _lag.Value : null;

    /// <summary>Whether this process has ever begun a query.</summary>
    public bool WasUsed => _wasUsed;

    /// <summary>The generation of the last sequencer that was seen to advance, and so has stored its cuts.</summary>
    public long Generation => Volatile.Read(ref _generation);

    /// <param name="stop">Ends the watch, even if its query is never resumed.</param>
    public Watch Begin(CancellationToken stop)
    {
        var watch = new Watch(this, stop);
        _wasUsed = true;
        bool wasRunning;
        lock (_lock)
        {
            _watches.Add(watch);
            wasRunning = _isRunning;
            _isRunning = true;
        }
        if (!wasRunning) _ = RunAsync();
        return watch;
    }

    private async Task RunAsync()
    {
        var sinceHeartbeat = HeartbeatInterval;
        var sinceEnd = TimeSpan.Zero;
        while (NextPoll() is var (isStarting, refresh))
        {
            var pause = isStarting ? StartInterval : HeartbeatInterval;
            if (refresh < pause) pause = refresh.Value;
            try
            {
                await records.PauseAsync(pause, CancellationToken.None).ConfigureAwait(false);
            }
            catch (Exception e)
            {
                // The actor system has terminated.
                foreach (var watch in Watches()) watch.End(e);
                continue;
            }
            sinceHeartbeat += pause;
            sinceEnd += pause;
            var readsHeartbeat = isStarting || sinceHeartbeat >= HeartbeatInterval;
            var readsEnd = sinceEnd >= refresh;
            if (readsHeartbeat) sinceHeartbeat = TimeSpan.Zero;
            if (readsEnd) sinceEnd = TimeSpan.Zero;
            await PollAsync(readsHeartbeat, readsEnd).ConfigureAwait(false);
        }
    }

    // Null ends the loop: no query is left.
    private (bool IsStarting, TimeSpan? Refresh)? NextPoll()
    {
        lock (_lock)
        {
            _watches.RemoveAll(watch => watch.HasEnded);
            if (_watches.Count > 0)
                return (_watches.Exists(watch => watch.Refresh is null), _watches.Min(watch => watch.Refresh));
            _isRunning = false;
            _hasLag = false;
            ForgetEnd();
            return null;
        }
    }

    private Watch[] Watches()
    {
        lock (_lock) return [.. _watches];
    }

    private async Task PollAsync(bool readsHeartbeat, bool readsEnd)
    {
        // A query that waits for the sequencer must get no heartbeat that was read before its own.
        Watch[] waiting = [.. Watches().Where(watch => watch.IsWaiting && (readsHeartbeat || watch.Refresh is not null))];
        Exception? failure = null;
        try
        {
            if (readsHeartbeat) await ReadHeartbeatAsync().ConfigureAwait(false);
            if (readsEnd) await ReadEndAsync().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            failure = e;
        }
        WarnOfStall();
        var view = new OrderView(_lag.Seen, _end);
        foreach (var watch in waiting) watch.Complete(view, failure);
    }

    private async Task ReadHeartbeatAsync()
    {
        var (heartbeat, _) = await _order.GetHeartbeatAsync().ConfigureAwait(false);
        // After a time without queries, only an unchanged heartbeat says that the lag has grown meanwhile.
        if (!_hasLag && (heartbeat is null || heartbeat != _lag.Seen)) _lag = new(records);
        _hasLag = true;
        if (heartbeat?.Generation != _lag.Seen?.Generation) ForgetEnd();
        if (heartbeat is not null && heartbeat.HasAdvancedSince(_lag.Seen)) Volatile.Write(ref _generation, heartbeat.Generation);
        _lag.Observe(heartbeat);
    }

    private async Task ReadEndAsync()
    {
        var confirmed = await _order.Log.ConfirmAsync(_wanted).ConfigureAwait(false);
        if (confirmed.Highest < _wanted.From) return;
        _end = confirmed;
        _wanted = _wanted.After(confirmed.Highest);
    }

    private void ForgetEnd()
    {
        _wanted = FromStart;
        _end = null;
    }

    private void WarnOfStall()
    {
        var wasStalled = _isStalled;
        _isStalled = Lag > SequencerLag.MaxHealthy;
        if (!_isStalled || wasStalled) return;
        records.Warn(
            $"queries of the bucket {records.Layout.Bucket} are stalled: no sequencer has caught up for "
            + $"{SequencerLag.MaxHealthy.TotalSeconds} s. Start a process whose journal has sequencer = on, or look at its log");
    }

    /// <summary>One query's use of the watcher.</summary>
    internal sealed class Watch : IDisposable
    {
        private readonly OrderWatcher _watcher;
        private readonly CancellationTokenRegistration _stopping;
        private TaskCompletionSource<OrderView>? _next;
        private Exception? _ended;

        public Watch(OrderWatcher watcher, CancellationToken stop)
        {
            _watcher = watcher;
            _stopping = stop.Register(() => End(new OperationCanceledException(stop)));
        }

        /// <summary>How often the query needs the end of the order; null: it still waits for the sequencer.</summary>
        public TimeSpan? Refresh { get; private set; }

        public bool HasEnded => Volatile.Read(ref _ended) is not null;

        public bool IsWaiting => Volatile.Read(ref _next) is not null;

        public void Follow(TimeSpan refresh)
        {
            lock (_watcher._lock) Refresh = refresh;
        }

        /// <summary>The result of the next poll that begins. It fails if that poll does.</summary>
        public Task<OrderView> NextAsync()
        {
            lock (_watcher._lock)
            {
                if (_ended is not null) return Task.FromException<OrderView>(_ended);
                _next = new();
                return _next.Task;
            }
        }

        public void Complete(OrderView view, Exception? failure)
        {
            var next = Interlocked.Exchange(ref _next, null);
            if (failure is null) next?.SetResult(view);
            else next?.SetException(failure);
        }

        public void End(Exception cause)
        {
            lock (_watcher._lock) _ended ??= cause;
            Interlocked.Exchange(ref _next, null)?.SetException(cause);
        }

        public void Dispose()
        {
            _stopping.Unregister();
            End(new ObjectDisposedException(nameof(Watch)));
        }
    }
}
