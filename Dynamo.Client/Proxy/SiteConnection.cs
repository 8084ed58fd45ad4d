using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using Akka.Dispatch;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Client.Proxy;

/// <summary>
/// A client's connection to one site: its latest directory, and the queues between application threads and its proxy.
/// Waking a thread costs more than a
/// call, so a batch of responses wakes one worker, and the calls that its continuations submit wake the proxy once.
/// Once a continuation has blocked, each completion is a work item of its own for a while (docs/decisions/overload.md).
/// </summary>
/// <param name="outside">Runs application code, which may block.</param>
/// <param name="inline">Runs continuations that are known not to block. Null: <paramref name="outside"/>.</param>
/// <param name="watch">Has a function called every millisecond until it returns false. Null: only <see cref="Unblock"/> helps.</param>
internal sealed class SiteConnection(MessageDispatcher outside, MessageDispatcher? inline = null, Action<Func<bool>>? watch = null)
{
    private const int BacklogPerWorker = 8;
    private const int CompletionsPerNotification = 64;
    private const int UnbatchedMs = 1000;
    private const int InspectionsUntilIdle = 10;
    private static readonly TimeSpan Stall = TimeSpan.FromMicroseconds(900);
    private static readonly int MaxWorkers = Math.Max(1, Environment.ProcessorCount / 2);

    [ThreadStatic]
    private static Worker? t_worker;

    private readonly ConcurrentQueue<Call> _submitted = new();
    private readonly ConcurrentQueue<Call> _ended = new();
    private readonly TaskCompletionSource _connected = new();
    private readonly TaskCompletionSource<string> _refused = new();

    // Also the lock of _isWatched and _idleInspections.
    private readonly List<Worker> _running = [];
    private volatile IActorRef _proxy = ActorRefs.Nobody;
    private volatile bool _isOpen = true;
    private volatile Workers _workers = new();
    private int _isNotified;
    private long _unbatchedUntilMs;
    private bool _isWatched;
    private int _idleInspections;

    /// <summary>Completes when the proxy has its first cluster directory.</summary>
    public Task WhenConnected => _connected.Task;

    /// <summary>Completes with the reason if the contacts belong to different clusters.</summary>
    public Task<string> WhenRefused => _refused.Task;

    /// <summary>The proxy's latest cluster directory. Any thread may read it.</summary>
    public ClusterDirectory? Directory { get; set; }

    /// <summary>The directory of another cluster that responds in place of the proxy's, or null. Any thread may read it.</summary>
    public ClusterDirectory? Stranger { get; set; }

    /// <summary>The id of a stranger that a linked site lists as active, and which the proxy therefore follows.</summary>
    public long? VouchedId { get; set; }

    /// <summary>Continuations run on the real thread pool, and may block.</summary>
    public bool MayBlock => watch is not null;

    public bool IsProxyTerminated => ActorInternals.IsTerminated(_proxy);

    public bool HasBacklog => !_ended.IsEmpty;

    /// <summary>Call before blocking. If this thread is a worker, other threads take over at once.</summary>
    public static void NoteBlockedThread() => t_worker?.Queue.TakeOver(isBlocked: true);

    public void Attach(IActorRef proxy) => _proxy = proxy;

    /// <summary>Replaces a proxy that has terminated. The new one also gets the calls that the former has left.</summary>
    public void Reattach(IActorRef proxy)
    {
        Open();
        Attach(proxy);
        proxy.Tell(CallsSubmitted.Instance, ActorRefs.NoSender);
    }

    /// <summary>Gives the proxy a directory that it has not asked for.</summary>
    public void Offer(ClusterDirectory directory) => _proxy.Tell(directory);

    public void Open() => _isOpen = true;

    public void Close() => _isOpen = false;

    public void Connected() => outside.Schedule(() => _connected.TrySetResult());

    public void Refused(string conflict) => outside.Schedule(() => _refused.TrySetResult(conflict));

    /// <summary>Queues a call from any thread. The call fails at once if the proxy has stopped.</summary>
    public void Submit(Call call)
    {
        _submitted.Enqueue(call);
        // Either the stopping proxy sees this call, or this thread sees the queue closed.
        Interlocked.MemoryBarrier();
        if (!_isOpen) call.EndAtOnce(new DynamoUnavailableException("the client has been stopped"));
        if (t_worker?.Generation != _workers) Notify();
        if (BlockedCaller.Current is not { } blocked) return;
        blocked.ExpectWait(call.Timeout);
        Watchdog.Kick();
    }

    public IEnumerable<Call> TakeSubmitted()
    {
        Interlocked.Exchange(ref _isNotified, 0);
        while (_submitted.TryDequeue(out var call)) yield return call;
    }

    /// <summary>Queues a call that has its outcome, for the next <see cref="Flush"/>.</summary>
    public void End(Call call)
    {
        if (!call.TryPostToBlockedThread()) _ended.Enqueue(call);
    }

    /// <summary>Completes the tasks of ended calls, outside the proxy's turn.</summary>
    public void Flush()
    {
        if (_ended.IsEmpty) return;
        // Either an exiting worker sees the ended call, or this thread sees that the worker has exited.
        Interlocked.MemoryBarrier();
        if (Environment.TickCount64 < Volatile.Read(ref _unbatchedUntilMs)) CompleteEachAlone();
        else if (_workers is var workers && workers.TryAdd(_ended.Count)) StartWorker(workers);
    }

    /// <summary>
    /// Replaces the workers, because a continuation may block its thread, even on a call that is queued behind it.
    /// A replaced worker takes no more completions and notifies the proxy of each call. Call this periodically.
    /// </summary>
    /// <returns>True if calls were submitted without notifying the proxy.</returns>
    public bool Unblock()
    {
        Interlocked.Exchange(ref _workers, new Workers());
        var areUnnoticed = !_submitted.IsEmpty && Volatile.Read(ref _isNotified) == 0;
        Flush();
        return areUnnoticed;
    }

    private void Notify()
    {
        if (Interlocked.Exchange(ref _isNotified, 1) == 0) _proxy.Tell(CallsSubmitted.Instance, ActorRefs.NoSender);
    }

    private void StartWorker(Workers workers) => (inline ?? outside).Schedule(() =>
    {
        var worker = t_worker = new Worker(this, workers);
        if (watch is not null) Register(worker, watch);
        // Even a worker that was replaced before it started completes one call, so that a slow pool makes progress.
        for (var count = 1; (count == 1 || workers == _workers) && _ended.TryDequeue(out var call); count++)
        {
            call.Complete();
            worker.Completed = count;
            if (count % CompletionsPerNotification == 0 && !_submitted.IsEmpty) Notify();
        }
        t_worker = null;
        if (watch is not null)
        {
            lock (_running) _running.Remove(worker);
        }
        workers.Remove();
        if (!_submitted.IsEmpty) Notify();
        Flush();
    });

    private void Register(Worker worker, Action<Func<bool>> startWatch)
    {
        lock (_running)
        {
            _running.Add(worker);
            _idleInspections = 0;
            if (_isWatched) return;
            _isWatched = true;
        }
        startWatch(Inspect);
    }

    /// <returns>False: the client is idle.</returns>
    private bool Inspect()
    {
        Worker? stalled = null;
        lock (_running)
        {
            if (_running.Count == 0 && ++_idleInspections > InspectionsUntilIdle) return _isWatched = false;
            foreach (var worker in _running)
                if (worker.HasStalled()) stalled = worker;
            if (stalled is null) return true;
            _running.Remove(stalled);
        }
        // A thread that computes, makes a system call or has lost its CPU is no reason to stop batching.
        TakeOver(isBlocked: stalled.Thread.ThreadState.HasFlag(System.Threading.ThreadState.WaitSleepJoin));
        return true;
    }

    private void TakeOver(bool isBlocked)
    {
        if (inline is not null) return;
        if (isBlocked) Volatile.Write(ref _unbatchedUntilMs, Environment.TickCount64 + UnbatchedMs);
        Interlocked.Exchange(ref _workers, new Workers());
        if (!_submitted.IsEmpty) Notify();
        CompleteEachAlone();
    }

    private void CompleteEachAlone()
    {
        while (_ended.TryDequeue(out var call)) outside.Schedule(call.Complete);
    }

    /// <summary>A thread that completes calls.</summary>
    private sealed class Worker(SiteConnection queue, Workers generation)
    {
        private int _inspected = -1;
        private long _inspectedAt;

        public SiteConnection Queue => queue;

        public Workers Generation => generation;

        public Thread Thread { get; } = Thread.CurrentThread;

        public int Completed { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

        public bool HasStalled()
        {
            if (Completed == _inspected) return Stopwatch.GetElapsedTime(_inspectedAt) >= Stall;
            (_inspected, _inspectedAt) = (Completed, Stopwatch.GetTimestamp());
            return false;
        }
    }

    /// <summary>One generation of worker threads.</summary>
    private sealed class Workers
    {
        private int _count;

        public bool TryAdd(int backlog)
        {
            while (Volatile.Read(ref _count) is var count && count < MaxWorkers && backlog > count * BacklogPerWorker)
                if (Interlocked.CompareExchange(ref _count, count + 1, count) == count) return true;
            return false;
        }

        public void Remove() => Interlocked.Decrement(ref _count);
    }
}

/// <summary>Tells the proxy that its <see cref="SiteConnection"/> has new calls.</summary>
internal sealed record CallsSubmitted
{
    public static readonly CallsSubmitted Instance = new();
}
