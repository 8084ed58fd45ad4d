namespace Dynamo.Client.Leases;

/// <summary>A lease that renews itself until it is disposed or lost. Made by <see cref="DynamoLeases.TakeLeaseAsync"/>.</summary>
public sealed class DynamoLease : IAsyncDisposable
{
    private const int RenewalsPerTtl = 3;

    private readonly LeaseKey _key;
    private readonly ClientClock _clock;
    private readonly Lock _gate = new();

    // Never disposed, because callers keep their tokens. They have no timers.
    private readonly CancellationTokenSource _ending = new();
    private readonly CancellationTokenSource _lost = new();

    private readonly Task _renewing;
    private TimeSpan _until;
    private int _isDisposed;

    internal DynamoLease(LeaseKey key, ClientClock clock, long fence, TimeSpan until)
    {
        _key = key;
        _clock = clock;
        _until = until;
        Fence = fence;
        _renewing = RenewAsync();
        _ = ExpireAsync();
    }

    /// <summary>Higher than that of every earlier holder. Store it with each write that the lease protects.</summary>
    public long Fence { get; }

    /// <summary>
    /// Whether the lease is still held, by the monotonic clock. After a pause of the process this is false at once, while
    /// <see cref="Lost"/> waits for a timer. It never becomes true again.
    /// </summary>
    public bool IsHeld => TimeLeft > TimeSpan.Zero;

    /// <summary>Is cancelled when the lease is lost or disposed.</summary>
    public CancellationToken Lost => _lost.Token;

    private TimeSpan TimeLeft
    {
        get
        {
            lock (_gate) return _ending.IsCancellationRequested ? TimeSpan.Zero : _until - _clock.Now;
        }
    }

    /// <summary>Releases the lease. If the cluster does not respond, this returns all the same, and the lease expires.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, 1) == 1) return;
        _ending.CancelInline();
        try
        {
            _lost.CancelInline();
        }
        // A callback of the holder may throw.
        finally
        {
            await _renewing.ConfigureAwait(false);
            await _key.TryReleaseAsync().ConfigureAwait(false);
        }
    }

    private async Task RenewAsync()
    {
        var stop = _ending.Token;
        var retry = new Retry(_clock, stop);
        try
        {
            do await _clock.PauseAsync(_key.Ttl / RenewalsPerTtl, stop).ConfigureAwait(false);
            while (IsHeld && TryExtend(await retry.RunAsync(() => _key.TryRenewAsync(stop)).ConfigureAwait(false)));
        }
        catch (Exception e) when (e is DynamoException or OperationCanceledException or ObjectDisposedException)
        {
            // The lease has ended, or can no longer be renewed.
        }
        _ending.CancelInline();
    }

    private bool TryExtend(TimeSpan? until)
    {
        lock (_gate)
        {
            if (until is null || !IsHeld) return false;
            _until = until.Value;
            return true;
        }
    }

    private async Task ExpireAsync()
    {
        var left = TimeLeft;
        while (left > TimeSpan.Zero && await _clock.TryPauseAsync(left, _ending.Token).ConfigureAwait(false)) left = TimeLeft;
        _ending.CancelInline();
        // The holder's callbacks may block, so they must not run on the scheduler's thread.
        await _clock.Yield();
        _lost.CancelInline();
    }
}
