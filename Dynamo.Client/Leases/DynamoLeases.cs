using Dynamo.Client.Timing;
using Dynamo.Core.Buckets;

namespace Dynamo.Client.Leases;

/// <summary>Takes leases that keep themselves. See docs/use/leases.md.</summary>
public static class DynamoLeases
{
    internal static readonly TimeSpan DefaultTtl = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan MaxTtl = TimeSpan.FromDays(1);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    // A call that does not wait for another holder still outlasts a node's failure.
    private static readonly TimeSpan MinRetryTime = TimeSpan.FromSeconds(15);

    /// <summary>Takes a lease, and renews it in the background until it is disposed or lost.</summary>
    /// <param name="client">The client.</param>
    /// <param name="bucket">A linearizable bucket.</param>
    /// <param name="name">The lease's key. Its item "fence" stays for good.</param>
    /// <param name="waitFor">How long to wait for another holder, or <see cref="Timeout.InfiniteTimeSpan"/>. Zero: not at all.</param>
    /// <param name="ttl">How long the lease outlives a holder that dies, from 1 second to 1 day. Null: 15 seconds.</param>
    /// <param name="cancellation">Cancels the wait between two tries. A try that has begun may still return a lease.</param>
    /// <returns>Null: another holder still has the lease.</returns>
    /// <exception cref="DynamoException">
    /// A request was rejected, or the cluster still fails after the wait and at least 15 seconds.
    /// </exception>
    public static async Task<DynamoLease?> TakeLeaseAsync(
        this IDynamoClient client, string bucket, string name, TimeSpan waitFor = default, TimeSpan? ttl = null,
        CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(name);
        var isEndless = waitFor == Timeout.InfiniteTimeSpan;
        if (!isEndless) ArgumentOutOfRangeException.ThrowIfLessThan(waitFor, TimeSpan.Zero);
        var key = new LeaseKey(client, bucket, name, CheckedTtl(ttl ?? DefaultTtl, nameof(ttl)));
        var clock = client.Clock;
        var began = clock.Now;
        var retry = new Retry(clock, cancellation) { Limit = isEndless || waitFor > MinRetryTime ? waitFor : MinRetryTime };
        try
        {
            return await retry.RunAsync(WaitAndTakeAsync).ConfigureAwait(false);
        }
        catch
        {
            // The caller gets nothing to dispose.
            await key.TryReleaseAsync().ConfigureAwait(false);
            throw;
        }

        async Task<DynamoLease?> WaitAndTakeAsync()
        {
            while (true)
            {
                if (await key.TryTakeAsync().ConfigureAwait(false) is var (fence, until))
                    return new(key, clock, fence, until);
                var left = isEndless ? PollInterval : waitFor - (clock.Now - began);
                if (left <= TimeSpan.Zero) return null;
                await clock.PauseAsync(left < PollInterval ? left : PollInterval, cancellation).ConfigureAwait(false);
            }
        }
    }

    internal static TimeSpan CheckedTtl(TimeSpan ttl, string parameter) =>
        ttl.TotalMilliseconds >= BucketOptions.MinTtlMs && ttl <= MaxTtl ? ttl
            : throw new ArgumentOutOfRangeException(parameter, ttl, "the TTL of a lease must be from 1 second to 1 day");
}
