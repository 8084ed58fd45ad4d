using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Backup.Nodes;

/// <summary>The buckets in use, according to the nodes' counters.</summary>
/// <param name="Buckets">Buckets with values or tombstones; null: the nodes that are down may hide one.</param>
/// <param name="Down">Nodes that did not respond.</param>
internal sealed record ClusterContents(IReadOnlySet<string>? Buckets, IReadOnlyList<NodeId> Down)
{
    /// <summary>The buckets in which W nodes hold values. Fewer nodes may merely have missed the last deletes.</summary>
    public required IReadOnlySet<string> WithValues { get; init; }

    public static async Task<ClusterContents> ReadAsync(
        DynamoAdmin admin, NodeAddress contact, int defaultW, TimeSpan timeout, CancellationToken cancellation)
    {
        var cluster = await admin.ClusterAsync(contact, timeout, cancellation);
        var sizes = await admin.AllBucketSizesAsync(cluster, timeout, cancellation);
        var all = sizes.Received.SelectMany(node => node).ToArray();
        var used = all.Where(size => size.Bytes > 0).Select(size => size.Bucket);
        var holders = all.Where(size => size.Keys > 0).CountBy(size => size.Bucket, StringComparer.Ordinal);
        return new(sizes.Skipped.Length < defaultW ? used.ToHashSet(StringComparer.Ordinal) : null, sizes.Skipped)
        {
            WithValues = holders.Where(IsWriteQuorum).Select(count => count.Key).ToHashSet(StringComparer.Ordinal),
        };

        bool IsWriteQuorum(KeyValuePair<string, int> nodesOfBucket)
        {
            var (state, defaults) = (cluster.Directory.State, cluster.Directory.Defaults);
            var w = state.OptionsOf(nodesOfBucket.Key, defaults).Quorum.W;
            return nodesOfBucket.Value >= Math.Min(w, state.RingMembers.Count());
        }
    }
}
