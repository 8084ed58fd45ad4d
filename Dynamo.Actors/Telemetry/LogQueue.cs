namespace Dynamo.Actors.Telemetry;

/// <summary>Each kind has its own room in the <see cref="LogQueue"/>, and its own count of dropped lines.</summary>
internal enum LogLineKind : byte
{
    Ordinary,

    /// <summary>Who changed the cluster, and how.</summary>
    Audit,

    /// <summary>Why the node ends.</summary>
    Exit,
}

/// <summary>
/// Writes log lines in order on a thread of its own, so that output never blocks or fails the code that logs. A line is
/// dropped and counted if it does not fit, or if its write throws.
/// </summary>
internal sealed class LogQueue : IDisposable
{
    /// <summary>The room for each kind of line.</summary>
    public const int MaxChars = 2 << 20;

    // The objects that hold a queued line.
    private const int OverheadChars = 200;
    private static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(2);
    private static readonly int Kinds = Enum.GetValues<LogLineKind>().Length;

    private readonly Action<string> _reportDrops;

    // Also the monitor for all other fields. A line stays in the queue until its write has ended.
    private readonly Queue<Line> _lines = new();
    private readonly long[] _queuedChars = new long[Kinds];
    private readonly long[] _unreported = new long[Kinds];
    private string _dropCause = "";
    private bool _isClosed;

    /// <param name="reportDrops">Writes the line that counts dropped lines, once output works again.</param>
    public LogQueue(Action<string> reportDrops)
    {
        _reportDrops = reportDrops;
        new Thread(Run) { Name = "dynamo-log", IsBackground = true }.Start();
    }

    /// <param name="chars">The length of the line.</param>
    public void Add(LogLineKind kind, int chars, Action write)
    {
        var line = new Line(kind, chars + OverheadChars, write);
        lock (_lines)
        {
            if (_isClosed) return;
            if (_queuedChars[(int)kind] + line.Chars > MaxChars)
            {
                CountDrop(kind, "the output was too slow");
                return;
            }
            _queuedChars[(int)kind] += line.Chars;
            _lines.Enqueue(line);
            Monitor.PulseAll(_lines);
        }
    }

    /// <summary>Waits until the queue is empty, for at most two seconds.</summary>
    public void Flush()
    {
        var deadlineMs = Environment.TickCount64 + (long)FlushTimeout.TotalMilliseconds;
        lock (_lines)
        {
            while (_lines.Count > 0)
            {
                var leftMs = deadlineMs - Environment.TickCount64;
                if (leftMs <= 0) return;
                Monitor.Wait(_lines, (int)leftMs);
            }
        }
    }

    /// <summary>Flushes, and ignores later lines.</summary>
    public void Dispose()
    {
        lock (_lines)
        {
            if (_isClosed) return;
            _isClosed = true;
            Monitor.PulseAll(_lines);
        }
        Flush();
    }

    /// <returns>The cause of the failure; null: the line is written.</returns>
    private static string? TryWrite(Action write)
    {
        try
        {
            write();
            return null;
        }
        catch (Exception e)
        {
            return e.GetBaseException().Message;
        }
    }

    private void Run()
    {
        while (AwaitLine() is { } line)
        {
            var failure = TryWrite(line.Write);
            if (failure is null) ReportDrops();
            lock (_lines)
            {
                if (failure is not null) CountDrop(line.Kind, failure);
                _queuedChars[(int)line.Kind] -= line.Chars;
                _lines.Dequeue();
                Monitor.PulseAll(_lines);
            }
        }
    }

    /// <returns>Null: the queue is closed and empty.</returns>
    private Line? AwaitLine()
    {
        lock (_lines)
        {
            while (_lines.Count == 0 && !_isClosed) Monitor.Wait(_lines);
            return _lines.TryPeek(out var line) ? line : null;
        }
    }

    private void CountDrop(LogLineKind kind, string cause)
    {
        NodeMetrics.DroppedLogLines.Add(kind);
        _unreported[(int)kind]++;
        _dropCause = cause;
    }

    // Waits for the last queued line, so that one report covers a whole outage.
    private void ReportDrops()
    {
        long[] dropped;
        string cause;
        lock (_lines)
        {
            if (_lines.Count > 1 || _unreported.Sum() == 0) return;
            dropped = [.. _unreported];
            cause = _dropCause;
        }
        var report = $"dropped log lines: {dropped.Sum()}, of which audit lines: {dropped[(int)LogLineKind.Audit]} ({cause})";
        if (TryWrite(() => _reportDrops(report)) is not null) return;
        lock (_lines)
        {
            for (var kind = 0; kind < Kinds; kind++) _unreported[kind] -= dropped[kind];
        }
    }

    private sealed record Line(LogLineKind Kind, int Chars, Action Write);
}
