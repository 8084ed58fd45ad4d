using Dynamo.Core.Ring;

namespace Dynamo.Client.Admin;

/// <summary>A bucket's change feed, and the deletes that it retains.</summary>
/// <param name="Bucket">The bucket's name.</param>
/// <param name="Retention">The time for which a consumer may be away.</param>
/// <param name="RetainedTombstones">Deleted and expired keys that the feed keeps, summed over the replicas.</param>
/// <param name="Indexing">The nodes that are still adding the bucket's existing keys to the feed.</param>
/// <param name="Unreached">The nodes that did not respond, and are not counted.</param>
public sealed record FeedInfo(
    string Bucket, TimeSpan Retention, long RetainedTombstones, IReadOnlyList<NodeId> Indexing,
    IReadOnlyList<NodeId> Unreached);
