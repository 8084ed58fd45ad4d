using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>A bucket's size, counting each key once.</summary>
internal sealed record BucketUsage(string Bucket, long Keys, long Bytes)
{
    /// <summary>Sums the nodes' counters and divides by N. Missing nodes count as holding the average.</summary>
    public static IEnumerable<BucketUsage> Of(ClusterInfo cluster, MemberResponses<IReadOnlyList<BucketSize>> sizes)
    {
        var (all, responding) = (sizes.Count, sizes.Received.Count());
        return sizes.Received.SelectMany(node => node).GroupBy(size => size.Bucket).Select(bucket =>
        {
            var divisor = Math.Min(all, cluster.Bucket(bucket.Key).Options.Quorum.N) * responding;
            var (keys, bytes) = (bucket.Sum(size => size.Keys) * all, bucket.Sum(size => size.Bytes) * all);
            return new BucketUsage(bucket.Key, (keys + divisor - 1) / divisor, bytes / divisor);
        }).OrderBy(usage => usage.Bucket, StringComparer.Ordinal);
    }
}
