using Dynamo.Backup.Format;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Timing;
using Dynamo.Core.Backup;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Protocol;

namespace Dynamo.Backup.Restore;

/// <summary>Makes the indexes of the buckets that a restore fills count as building (see <see cref="BucketFill"/>).</summary>
internal sealed class IndexFence(
    NodeQuestions nodes, ClusterDirectory cluster, string[] buckets, TimeSpan timeout, CancellationToken cancellation)
{
    private const int MaxContacts = 3;
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromMilliseconds(BucketFill.LeaseMs / 3);

    /// <summary>
    /// Whether a restore brings the data of a lost cluster into its successor. The buckets of that successor are incomplete
    /// even if they have values, from an early write or an interrupted restore.
    /// </summary>
    public static bool IsRebuild(Manifest backup, RestoreOptions options, ClusterDirectory cluster)
    {
        if (options.Bucket is not null || backup.IsSalvage) return false;
        // A renamed cluster keeps its founding, unless that is the 0 which all old clusters share.
        return backup.Founding != cluster.State.Header.FoundingId || (backup.Founding == 0 && backup.Cluster != cluster.ClusterName);
    }

    /// <summary>The filled buckets that may have an index: those that have a feed, or are about to get one.</summary>
    public static string[] BucketsOf(ClusterDirectory cluster, IEnumerable<string> filled, BucketPlan plan) =>
        [
            .. filled.Distinct().Order(StringComparer.Ordinal).Where(bucket => cluster.State.FeedOf(bucket).IsOn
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
            // If this fails too, the nodes end the fence.
            await TrySetAsync("");
            throw;
        }
        await SetAsync("");
    }

    private async Task RenewUntilAsync(Task filling)
    {
        using var stop = new CancellationTokenSource();
        while (buckets.Length > 0 && await Task.WhenAny(filling, nodes.Clock.PauseAsync(RenewalInterval, stop.Token)) != filling)
            await TrySetAsync(BucketFill.Open);
        stop.CancelInline();
    }

    private async Task TrySetAsync(string value) => await SetAsync(value)
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    // The restore may have failed because its contact is gone, and its fence should still end at once.
    private async Task SetAsync(string value)
    {
        var register = BucketFill.RestoreRegister(cluster.ClusterName);
        NodeAddress[] contacts = [.. Contacts.InOrder(cluster).Take(MaxContacts)];
        var patcher = new FencePatcher(nodes, timeout, cancellation);
        foreach (var contact in contacts)
        {
            try
            {
                await Task.WhenAll(
                    buckets.Select(bucket => patcher.RunAsync(contact, new(bucket) { Index = (register, value) })));
                return;
            }
            catch (DynamoException) when (contact != contacts[^1])
            {
                // The next node may be up.
            }
        }
    }
}
