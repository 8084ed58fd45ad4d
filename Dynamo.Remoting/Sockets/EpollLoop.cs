using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Dynamo.Remoting;

/// <summary>What a socket is ready for, in the numbers of Linux.</summary>
[Flags]
internal enum Readiness
{
    None = 0,
    Read = 1,
    Write = 4,
    Error = 8,
    HangUp = 16,

    /// <summary>Reported without being asked for: whoever reads or writes next learns what it is.</summary>
    Failure = Error | HangUp,
}

/// <summary>
/// The sockets that one thread waits for (epoll, so Linux alone). It reads all that are ready before the actors take their turns: those then find what several peers have
/// sent, and their answers share messages. .NET's own thread knows no such moment: it ends with each socket.
/// </summary>
internal sealed partial class EpollLoop
{
    private const int MostAtOnce = 256;
    private const int CloseOnExec = 0x80000;

    // An event is a flag word and this side's number of the socket; only on x64 without a gap between them.
    private static readonly int EventBytes = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? 12 : 16;
    private static readonly Lock Gate = new();
    private static readonly Dictionary<bool, EpollLoop[]> ByPolling = [];
    private static int s_turn;
    private readonly ConcurrentDictionary<long, Action<Readiness>> _ready = new();
    private readonly int _epoll = CreatePoll(CloseOnExec);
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

    public static bool AreSupported { get; } = OperatingSystem.IsLinux();

    private static TimeSpan Now => Stopwatch.GetElapsedTime(0);

    /// <summary>For a further socket: its thread is one of half as many as there are processors.</summary>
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

    /// <param name="ready">Called on the thread, until the number is forgotten.</param>
    /// <returns>The number of the socket here.</returns>
    public long Add(Action<Readiness> ready)
    {
        var number = Interlocked.Increment(ref _last);
        _ready[number] = ready;
        return number;
    }

    public void Forget(long number) => _ready.TryRemove(number, out _);

    /// <summary>Changes what the thread waits for. It reports that again and again, as long as it is so.</summary>
    /// <exception cref="IOException">The system can watch no more sockets.</exception>
    /// <exception cref="ObjectDisposedException">The socket is closed.</exception>
    public void Watch(Socket socket, long number, Readiness before, Readiness now)
    {
        if (before == now) return;
        Span<byte> wanted = stackalloc byte[EventBytes];
        MemoryMarshal.Write(wanted, (int)now);
        MemoryMarshal.Write(wanted[^sizeof(long)..], number);
        var change = before == Readiness.None ? Change.Add : now == Readiness.None ? Change.Remove : Change.Set;
        if (Control(_epoll, (int)change, socket.SafeHandle, ref MemoryMarshal.GetReference(wanted)) != 0) throw new IOException(Marshal.GetLastPInvokeErrorMessage());
    }

    private void Run()
    {
        Span<byte> events = stackalloc byte[EventBytes * MostAtOnce];
        while (true)
        {
            var count = Poll(events);
            if (count <= 0) count = Wait(_epoll, ref MemoryMarshal.GetReference(events), MostAtOnce, timeout: -1);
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
            count = Wait(_epoll, ref MemoryMarshal.GetReference(events), MostAtOnce, timeout: 0);
        }
        _polling.Ended(hasFound: count > 0, began, Now);
        return count;
    }

    private void Report(ReadOnlySpan<byte> events)
    {
        for (; events.Length > 0; events = events[EventBytes..])
        {
            var number = MemoryMarshal.Read<long>(events[(EventBytes - sizeof(long))..]);
            if (_ready.TryGetValue(number, out var ready)) ready((Readiness)MemoryMarshal.Read<int>(events));
        }
    }

    [LibraryImport("libc", EntryPoint = "epoll_create1", SetLastError = true)]
    private static partial int CreatePoll(int flags);

    [LibraryImport("libc", EntryPoint = "epoll_ctl", SetLastError = true)]
    private static partial int Control(int poll, int change, SafeHandle socket, ref byte wanted);

    [LibraryImport("libc", EntryPoint = "epoll_wait")]
    private static partial int Wait(int poll, ref byte events, int most, int timeout);
}
