using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Backup.Nodes;

/// <summary>The buckets in use, according to the nodes' counters.</summary>
/// <param name="Buckets">Buckets with values or tombstones; null: the nodes that are down may hide one.</param>
/// <param name="Down">Nodes that did not respond.</param>
internal sealed record ClusterContents(IReadOnlySet<string>? Buckets, IReadOnlyList<NodeId> Down)
{
    public static async Task<ClusterContents> ReadAsync(
        DynamoAdmin admin, NodeAddress contact, int defaultW, TimeSpan timeout, CancellationToken cancellation)
    {
        var cluster = await admin.ClusterAsync(contact, timeout, cancellation);
        var sizes = await admin.AllBucketSizesAsync(cluster, timeout, cancellation);
        var used = sizes.Received.SelectMany(node => node).Where(size => size.Bytes > 0).Select(size => size.Bucket);
        return new(sizes.Skipped.Length < defaultW ? used.ToHashSet(StringComparer.Ordinal) : null, sizes.Skipped);
    }
}
