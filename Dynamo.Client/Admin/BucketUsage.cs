using Dynamo.Core.Storage;

namespace Dynamo.Client.Admin;

/// <summary>A bucket's size, counting each key once.</summary>
internal sealed record BucketUsage(string Bucket, long Keys, long Bytes)
{
    /// <summary>Sums the nodes' counters and divides by N. Missing nodes count as holding the average.</summary>
    /// <remarks>The sizes are those of each present member, in order; null if it did not respond.</remarks>
    public static IEnumerable<BucketUsage> Of(ClusterInfo cluster, IReadOnlyList<IReadOnlyList<BucketSize>?> sizes)
    {
        var owners = cluster.Present.Zip(sizes).Where(node => node.First.Status != MemberState.Joining).ToArray();
        var (all, responding) = (Math.Max(1, owners.Length), Math.Max(1, owners.Count(n => n.Second is not null)));
        return sizes.SelectMany(node => node ?? []).GroupBy(size => size.Bucket).Select(bucket =>
        {
            var divisor = Math.Min(all, cluster.Bucket(bucket.Key).Options.Quorum.N) * responding;
            var (keys, bytes) = (bucket.Sum(size => size.Keys) * all, bucket.Sum(size => size.Bytes) * all);
            return new BucketUsage(bucket.Key, (keys + divisor - 1) / divisor, bytes / divisor);
        }).OrderBy(usage => usage.Bucket, StringComparer.Ordinal);
    }
}
