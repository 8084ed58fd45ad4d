using Dynamo.Client.Timing;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Leases;

/// <summary>
/// The requests of one contender for a lease (docs/decisions/linearizable.md#leases). Each write reads the key first, so
/// it is safe to repeat one whose outcome is unknown.
/// </summary>
internal sealed class LeaseKey(IDynamoClient client, string bucket, string name, TimeSpan ttl)
{
    // The rest of the TTL allows for the nodes' clocks, by which the key expires.
    private const double TrustedShare = 0.9;

    // The keys have siblings once a disk of another cluster has joined. Two holders then both lose the lease, which expires.
    private static readonly IConflictResolver<string> OnlyHolder =
        ConflictResolver.Of<string>(holders => string.Join(" and ", holders.Distinct(StringComparer.Ordinal)));

    private static readonly IConflictResolver<long> HighestFence = ConflictResolver.Of<long>(fences => fences.Max());

    private readonly DynamoBucket<string> _leases = client.Bucket(bucket, DynamoCodec.Text, OnlyHolder).RequireLinearizable();
    private readonly ClientClock _clock = client.Clock;
    private readonly RequestSettings _expiring = RequestSettings.Permanent with { Ttl = ttl };
    private readonly string _holder = $"{Environment.MachineName}/{client.NewId():x16}";
    private bool _mayHold;

    public TimeSpan Ttl => ttl;

    /// <summary>Has no cancellation, because a put that is abandoned could land after the release.</summary>
    /// <returns>The fencing number, and the end of the lease. Null: another holder has it.</returns>
    public async Task<(long Fence, LeaseDeadline Until)?> TryTakeAsync()
    {
        var taken = await TryPutAsync(holder => holder is null || holder == _holder, CancellationToken.None).ConfigureAwait(false);
        if (taken is null) return null;
        var fences = client.Bucket(bucket, DynamoCodec.Document<long>(), HighestFence).RequireLinearizable().Collection(name);
        var drawn = await fences.UpdateAsync("fence", NextFence, RequestSettings.Permanent).ConfigureAwait(false);
        // Without this, a contender that has paused before its draw could get a higher number than its successor.
        var confirmed = await TryRenewAsync(CancellationToken.None).ConfigureAwait(false);
        if (confirmed is { } until && taken.Value.LeftOn(_clock) > TimeSpan.Zero) return (drawn.Value, until);
        throw new DynamoUnavailableException($"the lease {name} has expired while it was being taken") { IsTimeout = true };
    }

    /// <returns>The new end of the lease. Null: it is lost.</returns>
    public Task<LeaseDeadline?> TryRenewAsync(CancellationToken cancellation) =>
        TryPutAsync(holder => holder == _holder, cancellation);

    /// <summary>If this fails, the lease ends by its TTL.</summary>
    public async Task TryReleaseAsync()
    {
        if (!_mayHold) return;
        var retry = new Retry(_clock, CancellationToken.None) { Limit = client.Timeout, RetriesConflicts = true };
        try
        {
            await retry.RunAsync(ReleaseAsync).ConfigureAwait(false);
        }
        catch (Exception e) when (e is DynamoException or ObjectDisposedException)
        {
            // A dispose must not hide the exception that has ended the holder's work.
        }
    }

    // The time keeps the numbers growing when the last one is gone, as under a new name or after a restore.
    private long NextFence(long last) => Math.Max(last + 1, _clock.UtcNow.ToUnixTimeMilliseconds());

    private async Task ReleaseAsync()
    {
        var got = await _leases.GetAsync(name, RequestSettings.Permanent).ConfigureAwait(false);
        if (got.Value == _holder) await _leases.DeleteIfUnchangedAsync(name, got.Context, RequestSettings.Permanent).ConfigureAwait(false);
    }

    private async Task<LeaseDeadline?> TryPutAsync(Func<string?, bool> condition, CancellationToken cancellation)
    {
        var until = LeaseDeadline.After(ttl * TrustedShare, _clock);
        var update = await _leases.UpdateIfAsync(name, condition, Claim, _expiring, cancellation: cancellation)
            .ConfigureAwait(false);
        return update.IsWritten ? until : null;

        string Claim(string? holder)
        {
            _mayHold = true;
            return _holder;
        }
    }
}
