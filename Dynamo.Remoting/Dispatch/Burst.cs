using System.Collections.Concurrent;

namespace Dynamo.Remoting;

/// <summary>
/// The work that a thread does before it goes back to the pool. Frames from one receive wake actors, their turns wake others, and their answers are written
/// to connections: all of it runs here, one item after the other, on the thread that received. Waking a thread costs more than a turn, and all that several
/// turns write to one connection goes out in one send.
/// </summary>
internal sealed class Burst
{
    // Long enough to be worth its start, and short enough not to keep other work of the pool waiting.
    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(10);

    private static readonly ConcurrentQueue<IThreadPoolWorkItem> Queued = new();

    [ThreadStatic]
    private static Burst? t_current;

    private readonly Queue<IThreadPoolWorkItem> _items = new();
    private bool _isOpen;

    private Burst()
    {
    }

    /// <summary>Runs code, and after it what it has left for later: the turns of actors that it woke, as far as their dispatcher has a <see cref="BurstExecutor"/>.</summary>
    public static void Run(Action code)
    {
        var isOuter = TryBegin();
        try
        {
            code();
        }
        finally
        {
            if (isOuter) End();
        }
    }

    /// <summary>Runs an item at the end of this thread's burst; outside a burst, on a thread of the pool.</summary>
    /// <param name="item">The item.</param>
    /// <param name="goesFirst">A pool thread runs it before the work that waits in the pool's shared queue.</param>
    internal static void Later(IThreadPoolWorkItem item, bool goesFirst = true)
    {
        if (t_current is { _isOpen: true } burst) burst._items.Enqueue(item);
        else Enqueue(item, preferLocal: goesFirst);
    }

    /// <summary>Runs on this thread the items that wait for a pool thread, of which there may be none.</summary>
    internal static void RunQueued()
    {
        for (var left = Queued.Count; left > 0 && Queued.TryDequeue(out var item); left--) item.Execute();
    }

    /// <summary>Begins a burst; <see cref="End"/> ends it.</summary>
    /// <returns>False when this thread is in a burst already.</returns>
    internal static bool TryBegin()
    {
        var burst = t_current ??= new Burst();
        if (burst._isOpen) return false;
        return burst._isOpen = true;
    }

    /// <summary>Runs the items left for later, and those that they leave in turn; after some time the pool runs the rest.</summary>
    internal static void End()
    {
        var burst = t_current!;
        var began = Environment.TickCount64;
        while (burst._items.TryDequeue(out var item))
        {
            item.Execute();
            if (burst._items.Count == 0 || Environment.TickCount64 - began <= Longest.TotalMilliseconds) continue;
            while (burst._items.TryDequeue(out var rest)) Enqueue(rest, preferLocal: false);
        }
        burst._isOpen = false;
    }

    private static void Enqueue(IThreadPoolWorkItem item, bool preferLocal)
    {
        Queued.Enqueue(item);
        ThreadPool.UnsafeQueueUserWorkItem(Ticket.Instance, preferLocal);
    }

    /// <summary>Stands in the pool's queue for one item, which another thread may have run by then.</summary>
    private sealed class Ticket : IThreadPoolWorkItem
    {
        public static readonly Ticket Instance = new();

        public void Execute()
        {
            if (Queued.TryDequeue(out var item)) item.Execute();
        }
    }
}
