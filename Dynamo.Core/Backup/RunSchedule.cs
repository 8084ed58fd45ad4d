namespace Dynamo.Core.Backup;

/// <summary>Decides when a follower makes the backup that begins a new run of points.</summary>
/// <param name="interval">The time between two points.</param>
internal sealed class RunSchedule(TimeSpan interval)
{
    // A point or two may fail on the way, while the stores keep their logs.
    private const int FailuresOfEndedRun = 3;

    private static readonly TimeSpan MaxAge = TimeSpan.FromDays(1);
    private static readonly TimeSpan MinAge = TimeSpan.FromMinutes(15);

    private TimeSpan? _runBeganAt;
    private int _failedPoints;
    private TimeSpan _backoff;
    private TimeSpan _retryAt = TimeSpan.MinValue;

    /// <summary>A run that works is old enough to be replaced for the sake of a node that it lacks.</summary>
    public bool MayRenew(TimeSpan now) => now - _runBeganAt >= MinAge;

    /// <param name="hasNodeReturned">A node that the run lacks is complete again.</param>
    public bool IsDue(TimeSpan now, bool hasNodeReturned) => now >= _retryAt
        && (_runBeganAt is null || _failedPoints >= FailuresOfEndedRun || now - _runBeganAt >= MaxAge
            || (hasNodeReturned && MayRenew(now)));

    public void NotePoint(bool isStored) => _failedPoints = isStored ? 0 : _failedPoints + 1;

    /// <summary>The run can store no further point.</summary>
    public void NoteEnd() => _failedPoints = FailuresOfEndedRun;

    public void NoteRun(TimeSpan now) => (_runBeganAt, _failedPoints, _backoff) = (now, 0, TimeSpan.Zero);

    /// <summary>Even a failed backup reads the nodes that are left, so the pauses between them double.</summary>
    public void NoteFailedBackup(TimeSpan now)
    {
        _backoff = TimeSpan.FromTicks(Math.Clamp(2 * _backoff.Ticks, interval.Ticks, MinAge.Ticks));
        _retryAt = now + _backoff;
    }
}
