using System.Diagnostics;

namespace Dynamo.Storage.Disk;

/// <summary>Tells from the duration of recent reads whether they wait for a disk or hit the page cache.</summary>
/// <remarks>Any thread may call. A lost update only drops one sample.</remarks>
internal sealed class ReadTimer
{
    private const double WindowReads = 256;

    // Preemption alone makes up to one read in a hundred slow.
    private const double MinSlowShare = 1.0 / 32;

    private double _slowShare;

    public bool IsSlow => Volatile.Read(ref _slowShare) >= MinSlowShare;

    /// <param name="bytes">The size of the row: a large one is slow to decompress even from memory.</param>
    public void NoteGet(TimeSpan duration, int bytes) => Note(duration.TotalMicroseconds > 150 + (bytes / 256));

    /// <param name="duration">Until the first row. A seek visits every level, so it takes longer than a get.</param>
    public void NoteSeek(TimeSpan duration) => Note(duration.TotalMicroseconds > 500);

    /// <summary>Counts the time that the caller spends on each target as one seek.</summary>
    public IEnumerable<T> TimingSeeks<T>(IEnumerable<T> targets)
    {
        foreach (var target in targets)
        {
            var began = Stopwatch.GetTimestamp();
            yield return target;
            NoteSeek(Stopwatch.GetElapsedTime(began));
        }
    }

    private void Note(bool isSlow)
    {
        var share = _slowShare;
        // The floor keeps the average away from denormal numbers, and spares readers of cached data the write.
        if (isSlow || share > 0.001) Volatile.Write(ref _slowShare, share + (((isSlow ? 1 : 0) - share) / WindowReads));
    }
}
