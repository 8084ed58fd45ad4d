namespace Dynamo.Client.Proxy;

/// <summary>Notices that the proxy runs late for want of a pool thread, so that errors do not blame the cluster.</summary>
/// <param name="usesPool">False if no application code can block the threads of the proxy.</param>
internal sealed class PoolStarvation(bool usesPool)
{
    private const string Cause = "the .NET thread pool of this process is starved: await calls instead of blocking on "
        + "them, or use BlockingCalls.Run. As a result, ";

    // Longer than the usual pauses of a busy process.
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(200);
    private TimeSpan _starvedAt = TimeSpan.MinValue;
    private TimeSpan _sweepDueAt = TimeSpan.MaxValue;
    private TimeSpan _checkedAt;
    private (TimeSpan At, TimeSpan Cpu) _lastSweep;

    /// <summary>This is a pool thread, work waits for another one, and the pool may add none.</summary>
    public static bool IsExhausted
    {
        get
        {
            ThreadPool.GetAvailableThreads(out var available, out _);
            return Thread.CurrentThread.IsThreadPoolThread && available == 0 && ThreadPool.PendingWorkItemCount > 0;
        }
    }

    public static DynamoUnavailableException GaveUp() =>
        new("the .NET thread pool of this process is starved and at its maximum, so a blocked call has given up, although its "
            + "writes may still take effect: await the call, or raise that maximum")
        { IsTimeout = true, MayHaveTakenEffect = true };

    public void ExpectSweep(TimeSpan at) => _sweepDueAt = at;

    public void Swept(TimeSpan now)
    {
        Ran(_sweepDueAt, now);
        if (usesPool) _lastSweep = (now, Environment.CpuUsage.TotalTime);
    }

    /// <summary>The proxy has got to work that was due at the given time.</summary>
    public void Ran(TimeSpan due, TimeSpan now)
    {
        if (!usesPool || now - due < MinDelay || now - _lastSweep.At < MinDelay || now == _checkedAt) return;
        _checkedAt = now;
        ThreadPool.GetMaxThreads(out var max, out _);
        ThreadPool.GetAvailableThreads(out var available, out _);
        // A burst of calls also delays the proxy and grows the pool, but blocked threads use no CPU.
        var isIdle = Environment.CpuUsage.TotalTime - _lastSweep.Cpu < (now - _lastSweep.At) / 4;
        if (isIdle && max - available >= Environment.ProcessorCount) _starvedAt = now;
    }

    /// <summary>Names the pool in a timeout of a call that was open while the pool was starved.</summary>
    public Exception Explain(Exception failure, Call call) => _starvedAt < call.Made ? failure : failure switch
    {
        DynamoOverloadedException => new DynamoOverloadedException(Cause + failure.Message),
        DynamoUnavailableException { IsTimeout: true } late => new DynamoUnavailableException(Cause + late.Message)
        {
            IsTimeout = true,
            MayHaveTakenEffect = late.MayHaveTakenEffect,
        },
        _ => failure,
    };
}
