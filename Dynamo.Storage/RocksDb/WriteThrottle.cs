namespace Dynamo.Storage.RocksDb;

/// <summary>
/// Limits the rate at which a table's memtable fills, while its flushes or compactions are behind. RocksDB alone takes
/// writes at full speed, and then stops them for the rest of a flush.
/// </summary>
/// <param name="firstFlush">The expected duration of a flush, until one has been measured.</param>
internal sealed class WriteThrottle(TimeSpan firstFlush)
{
    /// <summary>A stall below the replica timeout fails no request, and avoiding it would cost throughput.</summary>
    public static readonly TimeSpan HarmlessStall = TimeSpan.FromMilliseconds(300);

    // A flush may take this much longer than the recent ones.
    private const double Margin = 1.25;
    private const double Decay = 0.85;

    // A flush that spans a pause of the process says nothing about the disk.
    private const double MaxGrowth = 4;

    // Each file of backlog leaves compactions this share of a flush's time.
    private const double TimePerFile = 0.5;

    private (TimeSpan FirstSeen, TimeSpan LastSeen)? _flush;
    private TimeSpan _flushTime = firstFlush;
    private double _fill;
    private TimeSpan _nextWriteAt = TimeSpan.MinValue;

    /// <param name="fill">The used share of the active memtable.</param>
    /// <param name="isFlushing">The previous memtable is not on disk yet.</param>
    /// <param name="level0Files">0 while compactions are off.</param>
    /// <param name="now">A monotonic clock.</param>
    public bool MustWait(double fill, bool isFlushing, long level0Files, TimeSpan now)
    {
        var (isNewMemtable, backlog) = (fill < _fill, Math.Max(0, level0Files - CompactionPacer.MaxLevel0Files));
        var hasFlushed = !isFlushing || isNewMemtable;
        if (hasFlushed) EndFlush();
        if (isFlushing) _flush = (_flush?.FirstSeen ?? now, now);
        // Writes may run ahead of their rate by a harmless stall.
        if ((hasFlushed && backlog == 0) || _nextWriteAt < now - HarmlessStall) _nextWriteAt = now - HarmlessStall;
        if (isFlushing || backlog > 0)
            _nextWriteAt += (isNewMemtable ? fill : fill - _fill) * (Margin + (backlog * TimePerFile)) * _flushTime;
        _fill = fill;
        return now < _nextWriteAt;
    }

    /// <summary>A stalled writer cannot watch the flush, so the stall counts towards its duration.</summary>
    public void NoteStall(TimeSpan duration)
    {
        if (_flush is { } flush) _flush = flush with { LastSeen = flush.LastSeen + duration };
    }

    private void EndFlush()
    {
        if (_flush is var (first, last) && last > first)
        {
            var (min, max) = (Decay * _flushTime, MaxGrowth * (_flushTime + HarmlessStall));
            _flushTime = TimeSpan.FromTicks(Math.Clamp((last - first).Ticks, min.Ticks, max.Ticks));
        }
        _flush = null;
    }
}
