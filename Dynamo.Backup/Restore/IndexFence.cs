using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Protocol;

namespace Dynamo.Backup.Restore;

/// <summary>Makes the indexes of the buckets that a restore fills count as building (see <see cref="BucketFill"/>).</summary>
internal sealed class IndexFence(BucketPatcher patcher, ClientClock clock, string site, string[] buckets)
{
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromMilliseconds(BucketFill.LeaseMs / 3);

    /// <summary>The buckets that may have an index: those that have a feed, or are about to get one.</summary>
    public static string[] BucketsOf(ClusterDirectory cluster, IEnumerable<string> destinations, BucketPlan plan) =>
        cluster.State.Level < FeatureLevel.V0100 ? [] :
        [
            .. destinations.Distinct().Order(StringComparer.Ordinal).Where(bucket => cluster.State.FeedOf(bucket).IsOn
                || plan.Optional.Any(patch => patch.Bucket == bucket && (patch.Index is not null || patch[BucketOption.Feed] > 0))),
        ];

    public async Task RunAsync(Func<Task> fill)
    {
        try
        {
            await SetAsync(BucketFill.Open);
            var filling = fill();
            await RenewUntilAsync(filling);
            await filling;
        }
        catch
        {
            // If this fails too, the lease ends the fence.
            await TrySetAsync("");
            throw;
        }
        await SetAsync("");
    }

    private async Task RenewUntilAsync(Task filling)
    {
        using var stop = new CancellationTokenSource();
        while (buckets.Length > 0 && await Task.WhenAny(filling, clock.PauseAsync(RenewalInterval, stop.Token)) != filling)
            await TrySetAsync(BucketFill.Open);
        stop.CancelInline();
    }

    private async Task TrySetAsync(string value) => await SetAsync(value)
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    private Task SetAsync(string value) => Task.WhenAll(buckets.Select(
        bucket => patcher.RunAsync(new(bucket) { Index = (BucketFill.RestoreRegister(site), value) }, change: null)));
}
