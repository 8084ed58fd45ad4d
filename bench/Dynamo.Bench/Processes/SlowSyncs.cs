using System.Collections.Concurrent;
using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Dynamo.Bench.Processes;

/// <summary>
/// Delays a program's fsync and fdatasync calls through seccomp_unotify(2). Unlike a preloaded library, that also works for
/// programs in Go. Needs Linux 5.5.
/// </summary>
internal sealed partial class SlowSyncs
{
    private const int SetNoNewPrivileges = 38, SetModeFilter = 1, NewListener = 8, Continue = 1, Normal = 0, FirstInFirstOut = 1;
    private const short Readable = 1, HungUp = 16;
    private const ushort Load = 0x20, JumpIfEqual = 0x15, Return = 0x06;
    private const uint Allow = 0x7fff0000, Notify = 0x7fc00000, Receive = 0xC0502100, Send = 0xC0182101;

    private static readonly (uint Seccomp, uint Fsync, uint Fdatasync) Calls =
        RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? (277u, 82u, 83u) : (317u, 74u, 75u);

    private volatile int _delayMs;

    public int DelayMs { get => _delayMs; set => _delayMs = value; }

    public Process Start(ProcessStartInfo start)
    {
        var (listener, server, failure) = (0, default(Process), default(BenchException));
        // A thread passes its filter on to all threads and processes that it starts, so this one must do nothing else.
        var filtered = new Thread(() =>
        {
            try
            {
                (listener, server) = (Install(), Servers.Start(start));
            }
            catch (BenchException e)
            {
                failure = e;
            }
        });
        filtered.Start();
        filtered.Join();
        if (server is null) throw failure!;
        new Thread(() => Serve(listener)) { IsBackground = true, Name = "syncs" }.Start();
        return server;
    }

    private static unsafe int Install()
    {
        var rules = stackalloc Rule[]
        {
            new(Load, 0, 0, 0), new(JumpIfEqual, 2, 0, Calls.Fsync), new(JumpIfEqual, 1, 0, Calls.Fdatasync),
            new(Return, 0, 0, Allow), new(Return, 0, 0, Notify),
        };
        var filter = stackalloc long[] { 5, (long)rules };
        var listener = Prctl(SetNoNewPrivileges, 1, 0, 0, 0) < 0 ? -1 : (int)Syscall(Calls.Seccomp, SetModeFilter, NewListener, filter);
        return listener >= 0 ? listener
            : throw new BenchException($"a slow disk needs seccomp notifications: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    // On a busy machine, each sync would wait for this thread's turn. Real-time priority needs privileges.
    private static unsafe void RaisePriority()
    {
        var (realTime, none) = (1, 0);
        if (SetScheduler(0, FirstInFirstOut, &realTime) < 0) _ = SetScheduler(0, Normal, &none);
    }

    // .NET's timers are several milliseconds late.
    private static void ResumeWhenDue(int listener, BlockingCollection<(long Id, long Since, int DelayMs)> held)
    {
        RaisePriority();
        foreach (var (id, since, delayMs) in held.GetConsumingEnumerable())
        {
            var left = TimeSpan.FromMilliseconds(delayMs) - Stopwatch.GetElapsedTime(since);
            if (left > TimeSpan.Zero) _ = Sleep((uint)left.TotalMicroseconds);
            Resume(listener, id);
        }
        held.Dispose();
    }

    private unsafe void Serve(int listener)
    {
        var held = new BlockingCollection<(long Id, long Since, int DelayMs)>();
        new Thread(() => ResumeWhenDue(listener, held)) { IsBackground = true, Name = "held syncs" }.Start();
        RaisePriority();
        var notification = stackalloc long[10];
        var poll = new PollEntry(listener, Readable, 0);
        while (Poll(&poll, 1, -1) < 0 || (poll.Happened & HungUp) == 0)
        {
            new Span<long>(notification, 10).Clear();
            if (Ioctl(listener, Receive, notification) < 0) continue;
            var id = notification[0];
            if (DelayMs is > 0 and var delay) held.Add((id, Stopwatch.GetTimestamp(), delay));
            else Resume(listener, id);
        }
        held.CompleteAdding();
    }

    // Fails if the caller has ended meanwhile.
    private static unsafe void Resume(int listener, long id)
    {
        var response = stackalloc long[] { id, 0, (long)Continue << 32 };
        _ = Ioctl(listener, Send, response);
    }

    [LibraryImport("libc", EntryPoint = "prctl", SetLastError = true)]
    private static partial int Prctl(int option, long a, long b, long c, long d);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static unsafe partial long Syscall(long number, long operation, long flags, void* argument);

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static unsafe partial int Ioctl(int file, ulong request, void* argument);

    [LibraryImport("libc", EntryPoint = "sched_setscheduler")]
    private static unsafe partial int SetScheduler(int thread, int policy, int* priority);

    [LibraryImport("libc", EntryPoint = "usleep")]
    private static partial int Sleep(uint microseconds);

    [LibraryImport("libc", EntryPoint = "poll")]
    private static unsafe partial int Poll(PollEntry* entries, ulong count, int timeoutMs);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Rule(ushort Code, byte IfTrue, byte IfFalse, uint Operand);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct PollEntry(int File, short Wanted, short Happened);
}
