namespace Dynamo.Core.Tombstones;

/// <summary>
/// Tells which commits of a store are older than the grace period, by a monotonic clock. A tombstone is queued under
/// its commit number, so no wall clock decides its age. After a restart, the grace of every tombstone starts again.
/// </summary>
internal sealed class GracePeriod(TimeSpan grace)
{
    private const int MaxMarks = 1000;

    private readonly Queue<(TimeSpan At, long Commit)> _marks = [];
    private TimeSpan _nextMarkAt;
    private long _aged;

    /// <returns>The last commit that was known a whole grace period ago; 0 if there is none.</returns>
    public long Advance(TimeSpan now, long lastCommit)
    {
        if (now >= _nextMarkAt)
        {
            _marks.Enqueue((now, lastCommit));
            _nextMarkAt = now + (grace / MaxMarks);
        }
        while (_marks.TryPeek(out var mark) && now - mark.At >= grace) _aged = _marks.Dequeue().Commit;
        return _aged;
    }
}
