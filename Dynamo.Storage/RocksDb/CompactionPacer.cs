using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Dynamo.Storage.RocksDb;

/// <summary>
/// Makes compactions yield CPU and disk to requests: a compaction filter that keeps every row, and sleeps between
/// short slices of work.
/// </summary>
internal sealed unsafe class CompactionPacer
{
    /// <summary>From this backlog on, compactions run at full speed and writes slow down.</summary>
    public const int MaxLevel0Files = 16;

    private const double MinShare = 1.0 / 4;

    // Reads and writes of a replica, per second and CPU, at which compactions are down to the min share.
    private const double BusyRate = 250;

    // Compactions of level 0 start at 8 files.
    private const int UsualLevel0Files = 10;

    // Half of the pending bytes at which RocksDB slows writes down.
    private const long MaxExcessBytes = 32L << 30;

    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(1);

    // A longer time between two rows was mostly spent waiting, for example for the next compaction.
    private static readonly TimeSpan MaxSlice = TimeSpan.FromMilliseconds(10);

    [ThreadStatic]
    private static long _sliceBegan;

    private long _pauses;

    /// <summary>How often compactions have slept.</summary>
    public long Pauses => Interlocked.Read(ref _pauses);

    /// <summary>The share of the time that each compaction works, above 0 and up to 1.</summary>
    public double Share { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = 1;

    /// <summary>The share falls with the load, and rises to all before the backlog can slow writes down.</summary>
    /// <param name="requestsPerCpu">Reads and writes per second and CPU.</param>
    /// <param name="level0Files">Of the table that has the most.</param>
    /// <param name="excessBytes">Pending compaction work beyond that of one usual merge of level 0.</param>
    /// <param name="storeBytes">The size of the table files, and of that merge.</param>
    public static double ShareFor(double requestsPerCpu, long level0Files, long excessBytes, long storeBytes)
    {
        var backlog = Math.Max(
            (double)(level0Files - UsualLevel0Files) / (MaxLevel0Files - UsualLevel0Files),
            (double)excessBytes / Math.Clamp(storeBytes / 4, 1, MaxExcessBytes));
        return Math.Clamp(Math.Max(1 - (requestsPerCpu / BusyRate), backlog), MinShare, 1);
    }

    /// <returns>Always 0, which keeps the row.</returns>
    [UnmanagedCallersOnly]
    public static byte Filter(
        nint pacer, int level, nint key, nint keyLength, nint value, nint valueLength, nint newValue, nint newLength,
        byte* isChanged)
    {
        var self = (CompactionPacer)GCHandle.FromIntPtr(pacer).Target!;
        var share = self.Share;
        if (share < 1 && Stopwatch.GetElapsedTime(_sliceBegan) is var worked && worked >= Slice)
        {
            Interlocked.Increment(ref self._pauses);
#pragma warning disable RS0030 // The thread is RocksDB's, and holds no lock here.
            Thread.Sleep((worked < MaxSlice ? worked : MaxSlice) * ((1 / share) - 1));
#pragma warning restore RS0030
            _sliceBegan = Stopwatch.GetTimestamp();
        }
        return *isChanged = 0;
    }

    [UnmanagedCallersOnly]
    public static byte* Name(nint pacer)
    {
        // A literal lies in the assembly's data, and ends with a zero.
        fixed (byte* name = "pacer"u8) return name;
    }
}
