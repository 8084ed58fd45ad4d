using Dynamo.Core.Buckets;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Patches;

/// <summary>An operator's change of a bucket's options.</summary>
internal static class BucketChange
{
    /// <summary>Buckets with options of their own. Their options travel to every client in one message; other buckets need none.</summary>
    public const int MaxBuckets = BucketTable.MaxBuckets;

    /// <summary>
    /// A new TTL or conflict mode raises the options' version by this much, and any other change by one. After a partition
    /// the higher version wins as a whole, so a side that has changed other options brings back no setting that drops data.
    /// </summary>
    private const int RetentionVersionStep = 1000;

    /// <param name="self">The node that receives the change.</param>
    /// <param name="site">The cluster's name, which only a linked cluster needs.</param>
    /// <returns>The state after the change, and the reason why it is refused; null: it is accepted.</returns>
    public static (ClusterState State, string? Refused) Set(
        ClusterState state, Member self, string bucket, BucketOptions options, string site, bool changesRetention = false)
    {
        if ((WhyGone(self) ?? options.WhyNot(bucket)) is { } reason) return (state, reason);
        if (BucketTable.WhyFull(bucket, state.Buckets.Keys, "custom options") is { } full) return (state, full);
        var formerVersion = state.Buckets.TryGetValue(bucket, out var entry) ? entry.Version : 0;
        var version = formerVersion + (changesRetention ? RetentionVersionStep : 1);
        if (!state.Links.Datacenters.IsEmpty) state = OptionConflicts.Publish(state, site, bucket, options);
        return (state.With(bucket, new BucketEntry(version, options)), null);
    }

    // The others do not gossip with a gone node, so its change would never reach them.
    internal static string? WhyGone(Member self) => self.IsGone ? $"node {self.Id} has left the cluster or was removed" : null;
}
