using Dynamo.Remoting;

namespace Dynamo.Client.Proxy;

/// <summary>
/// One thread per process that keeps clients going while application code blocks pool threads. It finds stalled completion
/// workers, and runs the proxy for blocked callers. It sleeps while no client is busy.
/// </summary>
internal static class Watchdog
{
    private const int TickMs = 1;

    // Also the lock of the fields.
    private static readonly List<Func<bool>> Inspections = [];
    private static Thread? s_thread;
    private static int s_blockedCallers;
    private static bool s_isKicked;

    /// <param name="inspect">Called at each tick until it returns false.</param>
    public static void Watch(Func<bool> inspect)
    {
        lock (Inspections)
        {
            Inspections.Add(inspect);
            Wake();
        }
    }

    /// <summary>Wakes the thread, since the caller may submit nothing, and only wait for the turn of another one's call.</summary>
    public static void AddBlockedCaller()
    {
        if (Interlocked.Increment(ref s_blockedCallers) > 1) return;
        lock (Inspections) Wake();
    }

    public static void RemoveBlockedCaller() => Interlocked.Decrement(ref s_blockedCallers);

    /// <summary>A blocked caller has submitted a call, and the pool may have no thread for the proxy.</summary>
    public static void Kick()
    {
        lock (Inspections)
        {
            s_isKicked = true;
            Wake();
        }
    }

    private static void Wake()
    {
        if (s_thread is null) (s_thread = new Thread(Run) { IsBackground = true, Name = "dynamo watchdog" }).UnsafeStart();
        Monitor.Pulse(Inspections);
    }

    private static void Run()
    {
        while (true)
        {
            foreach (var inspect in NextInspections())
            {
                if (inspect()) continue;
                lock (Inspections) Inspections.Remove(inspect);
            }
            if (Volatile.Read(ref s_blockedCallers) > 0) Burst.RunQueued();
        }
    }

    private static Func<bool>[] NextInspections()
    {
        lock (Inspections)
        {
            var isIdle = Inspections.Count == 0 && Volatile.Read(ref s_blockedCallers) == 0;
            if (!s_isKicked) Monitor.Wait(Inspections, isIdle ? Timeout.Infinite : TickMs);
            s_isKicked = false;
            return [.. Inspections];
        }
    }
}
