using Dynamo.Client.Timing;

namespace Dynamo.Client.Leases;

/// <summary>A lease that renews itself until it is disposed or lost. Made by <see cref="DynamoLeases.TakeLeaseAsync"/>.</summary>
public sealed class DynamoLease : IAsyncDisposable
{
    private const int RenewalsPerTtl = 3;

    // Timers do not notice a suspend, so the wall clock is read at least this often.
    private static readonly TimeSpan ClockCheckInterval = TimeSpan.FromSeconds(1);

    private readonly LeaseKey _key;
    private readonly ClientClock _clock;
    private readonly Lock _gate = new();

    // Never disposed, because callers keep their tokens. They have no timers.
    private readonly CancellationTokenSource _ending = new();
    private readonly CancellationTokenSource _lost = new();

    private readonly Task _renewing;

    // Null: the lease has ended, whatever the clocks say later.
    private LeaseDeadline? _until;
    private int _isDisposed;

    internal DynamoLease(LeaseKey key, ClientClock clock, long fence, LeaseDeadline until)
    {
        _key = key;
        _clock = clock;
        _until = until;
        Fence = fence;
        _renewing = RenewAsync();
        _ = ExpireAsync();
    }

    /// <summary>
    /// Higher than that of every earlier holder, and at least the time of the take in Unix milliseconds. Store it in
    /// 64 bits with each write that the lease protects.
    /// </summary>
    public long Fence { get; }

    /// <summary>
    /// Whether the lease is still held, by the monotonic clock and by the wall clock. This is false at once after a pause
    /// of the process or a suspend of its machine, and never becomes true again.
    /// </summary>
    /// <remarks>Before it returns false, it cancels <see cref="Lost"/>, which may run that token's callbacks.</remarks>
    public bool IsHeld
    {
        get
        {
            if (HasTimeLeft) return true;
            SignalLoss();
            return false;
        }
    }

    /// <summary>Is cancelled when the lease is lost or disposed.</summary>
    public CancellationToken Lost => _lost.Token;

    /// <summary>As <see cref="IsHeld"/>, for threads that must not run the holder's callbacks.</summary>
    internal bool HasTimeLeft => TimeLeft() > TimeSpan.Zero;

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
            while (HasTimeLeft && TryExtend(await retry.RunAsync(() => _key.TryRenewAsync(stop)).ConfigureAwait(false)));
        }
        catch (Exception e) when (e is DynamoException or OperationCanceledException or ObjectDisposedException)
        {
            // The lease has ended, or can no longer be renewed.
        }
        _ending.CancelInline();
    }

    private TimeSpan TimeLeft()
    {
        lock (_gate)
        {
            var left = _until?.LeftOn(_clock) ?? TimeSpan.Zero;
            if (left > TimeSpan.Zero && !_ending.IsCancellationRequested) return left;
            _until = null;
            return TimeSpan.Zero;
        }
    }

    private bool TryExtend(LeaseDeadline? until)
    {
        lock (_gate)
        {
            if (until is null || !HasTimeLeft) return false;
            _until = until;
            return true;
        }
    }

    private async Task ExpireAsync()
    {
        for (var left = TimeLeft(); left > TimeSpan.Zero; left = TimeLeft())
        {
            var pause = left < ClockCheckInterval ? left : ClockCheckInterval;
            if (!await _clock.TryPauseAsync(pause, _ending.Token).ConfigureAwait(false)) break;
        }
        _ending.CancelInline();
        // The holder's callbacks may block, so they must not run on the scheduler's thread.
        await _clock.Yield();
        SignalLoss();
    }

    private void SignalLoss()
    {
        try
        {
            _lost.CancelInline();
        }
        catch (AggregateException)
        {
            // A callback of the holder has thrown. The others have run, and the lease is lost all the same.
        }
    }
}
