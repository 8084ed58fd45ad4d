namespace Dynamo.Storage.Disk;

/// <summary>Tells a slow disk from the duration of its commits. Times are monotonic milliseconds.</summary>
internal sealed class CommitTimer
{
    private const long SlowMs = 1000;
    private const long StuckMs = 3000;
    private const long MemoryMs = 60_000;

    private readonly Lock _lock = new();
    private long? _beganMs;
    private long _endedMs;
    private (long Previous, long Last) _durationsMs;

    public void Begin(long nowMs)
    {
        lock (_lock) _beganMs = nowMs;
    }

    public void End(long nowMs)
    {
        lock (_lock) (_durationsMs, _beganMs, _endedMs) = ((_durationsMs.Last, nowMs - _beganMs ?? 0), null, nowMs);
    }

    /// <returns>0 while no commit runs: only the next one can show that the disk has recovered.</returns>
    public long ExpectedMs(long nowMs)
    {
        lock (_lock) return _beganMs is { } beganMs ? Math.Max(nowMs - beganMs, _durationsMs.Last) : 0;
    }

    /// <returns>0 while no commit runs.</returns>
    public long AgeMs(long nowMs)
    {
        lock (_lock) return nowMs - _beganMs ?? 0;
    }

    /// <returns>The duration, if the running commit is stuck or the last two were slow; otherwise null.</returns>
    public long? SlowCommitMs(long nowMs)
    {
        lock (_lock)
        {
            var (runningMs, (previousMs, lastMs)) = (nowMs - _beganMs ?? 0, _durationsMs);
            var wereSlow = Math.Min(previousMs, lastMs) >= SlowMs && nowMs - _endedMs < MemoryMs;
            return wereSlow || runningMs >= StuckMs ? Math.Max(runningMs, lastMs) : null;
        }
    }
}
