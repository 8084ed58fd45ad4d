using Dynamo.Core.Losses;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

public sealed partial class DynamoAdmin
{
    /// <summary>Serves the records again that a node set aside as an old copy. Deleted keys may come back.</summary>
    /// <param name="node">The node.</param>
    /// <param name="bucket">Null: all buckets.</param>
    /// <param name="timeout">Of each page of records. After a failure, call again for the rest.</param>
    /// <param name="cancellation">Stops after the current page.</param>
    /// <returns>The number of records.</returns>
    /// <exception cref="DynamoException">
    /// The bucket's name is invalid, or the node did not respond or cannot write.
    /// </exception>
    public Task<long> RestoreOldRecordsAsync(
        MemberInfo node, string? bucket, TimeSpan timeout, CancellationToken cancellation = default) =>
        RunSetAsideAsync(node, bucket, new SetAsideOrder(Restores: true, bucket ?? "", null), timeout, cancellation);

    /// <summary>Deletes the records that a node set aside as an old copy.</summary>
    /// <exception cref="DynamoBadRequestException">
    /// The records may be the only copy of acknowledged writes, for example because some are on no replica.
    /// </exception>
    /// <inheritdoc cref="RestoreOldRecordsAsync"/>
    public async Task<long> DiscardOldRecordsAsync(
        MemberInfo node, string? bucket, TimeSpan timeout, CancellationToken cancellation = default)
    {
        // The node refuses only after a loss that the cluster has noticed.
        var counts = await CountOldRecordsAsync(node, bucket, timeout, cancellation).ConfigureAwait(false);
        var uncovered = counts.Sum(count => count.Uncovered);
        if (uncovered > 0) throw new DynamoBadRequestException(OnlyCopies.Refusal(node.Id, uncovered));
        var order = new SetAsideOrder(Restores: false, bucket ?? "", null);
        return await RunSetAsideAsync(node, bucket, order, timeout, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Deletes the records that a node set aside, even if they may be the only copy of acknowledged writes.
    /// </summary>
    /// <inheritdoc cref="RestoreOldRecordsAsync"/>
    public Task<long> ForceDiscardOldRecordsAsync(
        MemberInfo node, string? bucket, TimeSpan timeout, CancellationToken cancellation = default) =>
        RunSetAsideAsync(node, bucket, new ForcedDiscard(bucket ?? "", null), timeout, cancellation);

    /// <summary>Compares the records that a node set aside with their replicas, and changes nothing.</summary>
    /// <returns>One count for each bucket, by name.</returns>
    /// <exception cref="DynamoException">The node did not respond.</exception>
    /// <inheritdoc cref="RestoreOldRecordsAsync" path="/param"/>
    public async Task<IReadOnlyList<OldRecordCount>> CountOldRecordsAsync(
        MemberInfo node, string? bucket, TimeSpan timeout, CancellationToken cancellation = default)
    {
        CheckBucket(bucket);
        var sums = new SortedDictionary<string, OldRecordCount>(StringComparer.Ordinal);
        for (var query = new SetAsideQuery(bucket ?? "", null); ;)
        {
            var page = await AskUpkeepAsync<SetAsideCounts>(node, query, timeout, cancellation).ConfigureAwait(false);
            foreach (var (name, records, uncovered) in page.Buckets)
            {
                var sum = sums.GetValueOrDefault(name);
                sums[name] = new(name, sum.Records + records, sum.Uncovered + uncovered);
            }
            if (page.Last is null) return [.. sums.Values];
            query = query with { After = page.Last };
        }
    }

    private static void CheckBucket(string? bucket)
    {
        if (bucket is not null && StorageKey.WhyNotBucket(bucket) is { } why) throw new DynamoBadRequestException(why);
    }

    internal async Task<long> RunSetAsideAsync(
        MemberInfo node, string? bucket, SetAsideOrder order, TimeSpan timeout, CancellationToken stop)
    {
        CheckBucket(bucket);
        for (var records = 0L; ;)
        {
            var page = await AskUpkeepAsync<SetAsidePage>(node, order, timeout, stop).ConfigureAwait(false);
            (order, records) = (order with { After = page.Last }, records + page.Records);
            if (page.Last is null) return records;
        }
    }
}
