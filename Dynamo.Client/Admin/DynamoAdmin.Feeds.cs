using Dynamo.Core.Feeds;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

public sealed partial class DynamoAdmin
{
    /// <summary>
    /// Turns a bucket's change feed on or off, and waits until every reachable node of this cluster knows. Linked sites
    /// follow within seconds. A longer retention keeps the consumers' cursors; any other change expires them.
    /// </summary>
    /// <param name="contact">The node to send the change to.</param>
    /// <param name="bucket">The bucket's name. It may have keys already.</param>
    /// <param name="retention">The time for which a consumer may be away, from 10 seconds to 365 days; null: off.</param>
    /// <param name="timeout">How long to wait for each node.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <returns>The members that did not confirm the change. They learn it by gossip.</returns>
    /// <exception cref="DynamoBadRequestException">
    /// The name or the retention is invalid, the cluster has 100 feeds.
    /// </exception>
    /// <exception cref="DynamoUnavailableException">The contact did not answer in time.</exception>
    public async Task<IReadOnlyList<NodeId>> SetFeedAsync(
        NodeAddress contact, string bucket, TimeSpan? retention, TimeSpan timeout, CancellationToken cancellation = default)
    {
        // The node refuses a retention below its limit, which must not turn into "off".
        var retentionMs = retention is { } given ? Math.Max(1, (long)given.TotalMilliseconds) : 0;
        var patch = new BucketPatch(bucket).With(BucketOption.Feed, retentionMs);
        return (await PatchBucketAsync(contact, patch, timeout, cancellation: cancellation).ConfigureAwait(false)).Unreached;
    }

    /// <summary>The cluster's change feeds, by bucket.</summary>
    /// <param name="contact">The node to ask for the members.</param>
    /// <param name="timeout">How long to wait for each node.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoUnavailableException">The contact did not answer in time.</exception>
    public async Task<IReadOnlyList<FeedInfo>> FeedsAsync(
        NodeAddress contact, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var directory = await _nodes.DirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false);
        if (!directory.State.Feeds().Any()) return [];
        var reports = await _nodes.AskAllAsync(directory, member => _nodes.AskAsync<FeedsReport>(
            member.Id, member.Address, NodePaths.Feeds, FeedsRequest.Instance, timeout, cancellation), cancellation).ConfigureAwait(false);
        return
        [
            .. from entry in directory.State.Feeds()
               let indexes = reports.Where(report => report.Value is not null).Select(report =>
                   (Id: report.Key, Index: report.Value!.Indexes.FirstOrDefault(index => index.Bucket == entry.Bucket)))
               select new FeedInfo(
                   entry.Bucket, TimeSpan.FromMilliseconds(entry.Feed.RetentionMs),
                   indexes.Sum(node => node.Index?.Tombstones ?? 0),
                   [.. indexes.Where(node => node.Index is not { IsBuilt: true }).Select(node => node.Id)],
                   reports.Skipped),
        ];
    }
}
