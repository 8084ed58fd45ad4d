using System.Runtime.CompilerServices;
using Akka.Actor;

namespace Dynamo.Remoting;

/// <summary>
/// The bytes that a node holds for clients' requests and responses, over HTTP and Akka.Remote together
/// (docs/decisions/overload.md). Thread-safe.
/// </summary>
/// <remarks>
/// Large leases that run get half of the limit, and leases that wait hold at most a quarter. So waiters never need each
/// other's bytes, and small requests keep the last quarter.
/// </remarks>
internal sealed class InFlightBudget(TimeProvider time)
{
    /// <summary>A lease up to this size does not queue behind large ones.</summary>
    public const int SmallBytes = 64 << 10;

    public const int ProgressBytes = 256 << 10;

    public const string Refusal = "the memory for requests and responses in flight is used up (dynamo.memory)";

    /// <summary>A peer that takes this long for <see cref="ProgressBytes"/> is slow.</summary>
    public static readonly TimeSpan SlowAfter = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan EvictAfterWaiting = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(100);
    private static readonly ConditionalWeakTable<ActorSystem, InFlightBudget> BySystem = [];
    private readonly Lock _gate = new();
    private readonly LinkedList<Waiter> _waiters = [];
    private readonly Dictionary<Lease, (long Since, Action Evict)> _awaitingPeer = [];
    private ITimer? _sweeps;
    private long _used;
    private long _heldByWaiters;
    private long _refused;
    private long _evicted;
    private bool _hasOverflowed;

    /// <summary>Practically unlimited until a node starts in the actor system.</summary>
    public long Limit { get; set; } = long.MaxValue / 2;

    public long Used => Volatile.Read(ref _used);

    public long Refused => Volatile.Read(ref _refused);

    public long Evicted => Volatile.Read(ref _evicted);

    private long Now => time.GetTimestamp();

    public static InFlightBudget Of(ActorSystem system) => BySystem.GetValue(system, _ => new(TimeProvider.System));

    public Lease Open() => new(this);

    /// <summary>Times out waiters, and evicts slow peers if others lack room. Runs on a timer while room is short.</summary>
    public void Sweep()
    {
        List<Action> evictions = [];
        lock (_gate)
        {
            var isStarving = _waiters.First?.Value is { } first && time.GetElapsedTime(first.Since) >= EvictAfterWaiting;
            if (isStarving || _hasOverflowed) evictions = TakeEvictions();
            _hasOverflowed = _used > Limit;
            foreach (var late in _waiters.Where(waiter => time.GetElapsedTime(waiter.Since) >= waiter.Timeout).ToArray())
            {
                _refused++;
                EndWait(late.Lease, isGranted: false);
            }
            Grant();
            if (_waiters.Count == 0 && !_hasOverflowed) Interlocked.Exchange(ref _sweeps, null)?.Dispose();
        }
        foreach (var evict in evictions) evict();
    }

    // The peers that have been slow the longest keep a quarter of the limit, so that some of them finish.
    private List<Action> TakeEvictions()
    {
        var (evictions, kept) = (new List<Action>(), 0L);
        foreach (var (lease, (since, evict)) in _awaitingPeer.OrderBy(entry => entry.Value.Since).ToArray())
        {
            if (time.GetElapsedTime(since) < SlowAfter) break;
            lease.IsEvicted = kept + lease.Bytes > Limit / 4;
            if (!lease.IsEvicted) kept += lease.Bytes;
            else if (_awaitingPeer.Remove(lease)) evictions.Add(evict);
        }
        _evicted += evictions.Count;
        return evictions;
    }

    private bool FitsSmall(Lease lease, long bytes) => lease.Bytes + bytes <= SmallBytes && _used + bytes <= Limit;

    // A lease that is larger than an eighth of the limit exceeds it, or it would never run.
    private bool FitsLarge(long running, long bytes) => running + Math.Min(bytes, Limit / 8) <= Limit / 2;

    private void Change(Lease lease, long bytes)
    {
        lease.Bytes += bytes;
        _used += bytes;
        if (lease.Wait is not null) _heldByWaiters += bytes;
    }

    private void Grant()
    {
        while (_waiters.First?.Value is { } first && FitsLarge(_used - _heldByWaiters, first.Bytes))
        {
            Change(first.Lease, first.Bytes);
            EndWait(first.Lease, isGranted: true);
        }
    }

    private void EndWait(Lease lease, bool isGranted)
    {
        if (lease.Wait is not { } wait) return;
        _waiters.Remove(wait);
        _heldByWaiters -= lease.Bytes;
        lease.Wait = null;
        wait.Value.Done.SetResult(isGranted);
    }

    private void NoteOverflow()
    {
        _hasOverflowed = true;
        StartSweeps();
    }

    private void StartSweeps()
    {
        if (_sweeps is not null) return;
        // The timer must not keep the current request's async-locals alive.
        using (ExecutionContext.SuppressFlow()) _sweeps = time.CreateTimer(_ => Sweep(), null, SweepInterval, SweepInterval);
    }

    internal sealed record Waiter(Lease Lease, long Bytes, long Since, TimeSpan Timeout)
    {
        public TaskCompletionSource<bool> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>The bytes of one request or connection. A disposed lease holds nothing and gets nothing.</summary>
    internal sealed class Lease(InFlightBudget budget) : IDisposable
    {
        private bool _isDisposed;
        private long _progress;

        public long Bytes { get => Volatile.Read(ref field); internal set => Volatile.Write(ref field, value); }

        /// <summary>Final once the wait for the peer has ended, although the eviction itself may come later.</summary>
        public bool IsEvicted { get; internal set; }

        internal LinkedListNode<Waiter>? Wait { get; set; }

        /// <summary>Takes bytes that already exist and can be dropped, ahead of the waiters.</summary>
        public bool TryAdmit(long bytes)
        {
            lock (budget._gate)
            {
                if (_isDisposed) return false;
                var fits = budget.FitsSmall(this, bytes) || budget._used + bytes <= budget.Limit / 8 * 7;
                if (fits) budget.Change(this, bytes);
                else budget.NoteOverflow();
                if (!fits) budget._refused++;
                return fits;
            }
        }

        /// <summary>Takes bytes for reading ahead, only while room is plentiful.</summary>
        public bool TryPrefetch(long bytes)
        {
            lock (budget._gate)
            {
                var fits = !_isDisposed && (budget.FitsSmall(this, bytes)
                    || (budget._waiters.Count == 0 && budget._used + bytes <= budget.Limit / 4));
                if (fits) budget.Change(this, bytes);
                return fits;
            }
        }

        /// <summary>Waits for bytes, in order of arrival. One call at a time.</summary>
        /// <returns>False: the time is up, too much waits already, or the lease is disposed.</returns>
        public ValueTask<bool> ReserveAsync(long bytes, TimeSpan timeout)
        {
            lock (budget._gate)
            {
                if (_isDisposed) return new(false);
                if (budget.FitsSmall(this, bytes) || (budget._waiters.Count == 0 && budget.FitsLarge(budget._used - Bytes, bytes)))
                {
                    budget.Change(this, bytes);
                    return new(true);
                }
                if (timeout <= TimeSpan.Zero || (Bytes > 0 && budget._heldByWaiters + Bytes > budget.Limit / 4))
                {
                    budget._refused++;
                    return new(false);
                }
                var waiter = new Waiter(this, bytes, budget.Now, timeout);
                Wait = budget._waiters.AddLast(waiter);
                budget._heldByWaiters += Bytes;
                budget.Grant();
                budget.StartSweeps();
                return new(waiter.Done.Task);
            }
        }

        /// <summary>Counts bytes that cannot be refused, such as the receipt of a write.</summary>
        public void Add(long bytes)
        {
            lock (budget._gate)
            {
                if (_isDisposed) return;
                budget.Change(this, bytes);
                if (budget._used > budget.Limit) budget.NoteOverflow();
            }
        }

        public void Release(long bytes)
        {
            lock (budget._gate)
            {
                budget.Change(this, -Math.Min(bytes, Bytes));
                budget.Grant();
            }
        }

        /// <summary>Until the result is disposed, only the peer can free this lease's bytes.</summary>
        /// <param name="evict">Ends the transfer. Called on a timer thread, possibly just after the transfer has ended.</param>
        public PeerWait AwaitPeer(Action evict)
        {
            lock (budget._gate)
                if (!_isDisposed) budget._awaitingPeer[this] = (budget.Now, evict);
            return new PeerWait(this);
        }

        /// <summary>The peer has sent or taken these bytes. Call from the transfer that awaits it.</summary>
        public void Progressed(int bytes)
        {
            if ((_progress += bytes) < ProgressBytes) return;
            _progress = 0;
            lock (budget._gate)
                if (budget._awaitingPeer.TryGetValue(this, out var wait)) budget._awaitingPeer[this] = (budget.Now, wait.Evict);
        }

        public void Dispose()
        {
            lock (budget._gate)
            {
                _isDisposed = true;
                budget.EndWait(this, isGranted: false);
                budget._awaitingPeer.Remove(this);
                budget.Change(this, -Bytes);
                budget.Grant();
            }
        }

        internal void EndPeerWait()
        {
            lock (budget._gate) budget._awaitingPeer.Remove(this);
        }
    }

    internal readonly struct PeerWait(Lease? lease) : IDisposable
    {
        public void Dispose() => lease?.EndPeerWait();
    }
}
