using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Dynamo.Remoting;

/// <summary>The epoll event flags.</summary>
[Flags]
internal enum Readiness
{
    None = 0,
    Read = 1,
    Write = 4,
    Error = 8,
    HangUp = 16,

    /// <summary>Always reported. The next read or write returns the cause.</summary>
    Failure = Error | HangUp,
}

/// <summary>
/// One thread's level-triggered epoll loop. It reads all ready sockets before any actor runs, so that requests from
/// several peers share batches. .NET's own socket engine dispatches each socket separately.
/// </summary>
internal sealed partial class EpollLoop
{
    private const int MaxEvents = 256;
    private const int CloseOnExec = 0x80000;

    // struct epoll_event is 32 bits of flags and 64 bits of data, packed only on x64.
    private static readonly int EventBytes = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 12 : 16;
    private static readonly Lock Gate = new();
    private static readonly Dictionary<bool, EpollLoop[]> ByPolling = [];
    private static int s_turn;
    private readonly ConcurrentDictionary<long, Action<Readiness>> _ready = new();
    private readonly int _epoll = OperatingSystem.IsLinux()
        ? CreatePoll(CloseOnExec)
        : throw new PlatformNotSupportedException("epoll requires Linux");
    private readonly Polling? _polling;
    private long _last;

    /// <param name="polls">See <see cref="Polling"/>. False: the thread sleeps whenever no socket is ready.</param>
    public EpollLoop(bool polls)
    {
        if (_epoll < 0) throw new IOException(Marshal.GetLastPInvokeErrorMessage());
        _polling = polls ? new Polling() : null;
        new Thread(Run) { IsBackground = true, Name = "sockets" }.Start();
    }

    private enum Change
    {
        Add = 1,
        Remove = 2,
        Set = 3,
    }

    private static TimeSpan Now => Stopwatch.GetElapsedTime(0);

    /// <summary>Picks a loop for a new socket, round-robin. There is one loop per two CPUs.</summary>
    /// <exception cref="IOException">The process has no descriptors left.</exception>
    public static EpollLoop Next(bool polls)
    {
        lock (Gate)
        {
            if (!ByPolling.TryGetValue(polls, out var all)) ByPolling[polls] = all = [.. Enumerable.Range(0, BurstExecutor.UsualThreads).Select(_ => new EpollLoop(polls))];
            s_turn = (s_turn + 1) % all.Length;
            return all[s_turn];
        }
    }

    /// <param name="ready">Called on the loop's thread until <see cref="Forget"/>.</param>
    /// <returns>The socket's id in this loop.</returns>
    public long Add(Action<Readiness> ready)
    {
        var id = Interlocked.Increment(ref _last);
        _ready[id] = ready;
        return id;
    }

    public void Forget(long id) => _ready.TryRemove(id, out _);

    /// <summary>Changes the events that are reported for a socket.</summary>
    /// <exception cref="IOException">The system can watch no more sockets.</exception>
    /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
    public void Watch(Socket socket, long id, Readiness before, Readiness now)
    {
        if (before == now) return;
        Span<byte> wanted = stackalloc byte[EventBytes];
        MemoryMarshal.Write(wanted, (int)now);
        MemoryMarshal.Write(wanted[^sizeof(long)..], id);
        var change = before == Readiness.None ? Change.Add : now == Readiness.None ? Change.Remove : Change.Set;
        if (Control(_epoll, (int)change, socket.SafeHandle, ref MemoryMarshal.GetReference(wanted)) != 0) throw new IOException(Marshal.GetLastPInvokeErrorMessage());
    }

    private void Run()
    {
        Span<byte> events = stackalloc byte[EventBytes * MaxEvents];
        while (true)
        {
            var count = Poll(events);
            if (count <= 0) count = Wait(_epoll, ref MemoryMarshal.GetReference(events), MaxEvents, timeout: -1);
            if (count <= 0) continue;
            var began = Now;
            Burst.TryBegin();
            Report(events[..(count * EventBytes)]);
            Burst.End();
            _polling?.Worked(Now - began);
        }
    }

    private int Poll(Span<byte> events)
    {
        if (_polling is null) return 0;
        var began = Now;
        if (!_polling.Begins(began)) return 0;
        var count = 0;
        for (var left = _polling.Tries; left > 0 && count <= 0; left--)
        {
            // What this thread has sent may have woken another one on its processor.
            Thread.Yield();
            count = Wait(_epoll, ref MemoryMarshal.GetReference(events), MaxEvents, timeout: 0);
        }
        _polling.Ended(hasFound: count > 0, began, Now);
        return count;
    }

    private void Report(ReadOnlySpan<byte> events)
    {
        for (; events.Length > 0; events = events[EventBytes..])
        {
            var id = MemoryMarshal.Read<long>(events[(EventBytes - sizeof(long))..]);
            if (_ready.TryGetValue(id, out var ready)) ready((Readiness)MemoryMarshal.Read<int>(events));
        }
    }

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int CreatePoll(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(int poll, int change, SafeHandle socket, ref byte wanted);

    [LibraryImport("libc", EntryPoint = "epoll_wait")]
    private static partial int Wait(int poll, ref byte events, int maxEvents, int timeout);
}
