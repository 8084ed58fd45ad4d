using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>A bucket's size, counting each key once.</summary>
internal sealed record BucketUsage(string Bucket, long Keys, long Bytes)
{
    /// <summary>The buckets that have keys or options, by name.</summary>
    public static IEnumerable<BucketUsage> Of(ClusterInfo cluster, MemberResponses<IReadOnlyList<BucketSize>> sizes)
    {
        var state = cluster.Directory.State;
        var configured = state.BucketTable.Records.Keys.Where(bucket => HasOptions(state, bucket));
        return Stored(cluster, sizes)
            .UnionBy(configured.Select(bucket => new BucketUsage(bucket, Keys: 0, Bytes: 0)), usage => usage.Bucket)
            .OrderBy(usage => usage.Bucket, StringComparer.Ordinal);
    }

    private static bool HasOptions(ClusterState state, string bucket) =>
        state.BucketTable[bucket].Entry is not null || RegisterOption.InForce(state, bucket).Any();

    /// <summary>Sums the nodes' counters and divides by N. Missing nodes count as holding the average.</summary>
    private static IEnumerable<BucketUsage> Stored(ClusterInfo cluster, MemberResponses<IReadOnlyList<BucketSize>> sizes)
    {
        var (all, responding) = (sizes.Count, sizes.Received.Count());
        return sizes.Received.SelectMany(node => node).GroupBy(size => size.Bucket).Select(bucket =>
        {
            var divisor = Math.Min(all, cluster.Bucket(bucket.Key).Options.Quorum.N) * responding;
            var (keys, bytes) = (bucket.Sum(size => size.Keys) * all, bucket.Sum(size => size.Bytes) * all);
            return new BucketUsage(bucket.Key, (keys + divisor - 1) / divisor, bytes / divisor);
        });
    }
}
