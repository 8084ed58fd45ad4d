using Dynamo.Core.Commands;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

public sealed partial class DynamoAdmin
{
    private static readonly TimeSpan CompactionPollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Compacts a node's store, which keeps serving, and waits for the end.</summary>
    /// <param name="node">The node.</param>
    /// <param name="timeout">Of each poll. The compaction may take much longer.</param>
    /// <param name="cancellation">Ends the wait, and not the compaction.</param>
    /// <returns>The size of the store's files in bytes.</returns>
    /// <exception cref="DynamoUnavailableException">The node did not answer, or deleted values may remain.</exception>
    public async Task<(long Before, long After)> CompactAsync(
        MemberInfo node, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var first = await AskUpkeepAsync<UpkeepState>(node, new UpkeepRequest(Compact: true), timeout, cancellation).ConfigureAwait(false);
        var state = first;
        while (state.IsCompacting)
        {
            await _nodes.Pause(CompactionPollInterval, cancellation).ConfigureAwait(false);
            state = await AskUpkeepAsync<UpkeepState>(node, new UpkeepRequest(), timeout, cancellation).ConfigureAwait(false);
        }
        var failure = state.Compactions > first.Compactions ? state.Failure : "the node was restarted";
        return failure.Length == 0
            ? (first.DiskBytes, state.DiskBytes)
            : throw new DynamoUnavailableException($"the compaction of node {node.Id} failed: {failure}");
    }

    /// <summary>Gets or sets a node's dynamo.background.rate. A new rate lasts until the node restarts.</summary>
    /// <param name="node">The node.</param>
    /// <param name="bytesPerSecond">At least 64 KiB; null keeps the rate.</param>
    /// <param name="timeout">Of the request.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <returns>The rate in force, in bytes per second.</returns>
    /// <exception cref="DynamoException">The node did not answer, or refused the rate.</exception>
    public async Task<long> MoveRateAsync(
        MemberInfo node, long? bytesPerSecond, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var request = new UpkeepRequest(MoveRate: bytesPerSecond is { } rate ? Math.Max(1, rate) : 0);
        return (await AskUpkeepAsync<UpkeepState>(node, request, timeout, cancellation).ConfigureAwait(false)).MoveRate;
    }

    /// <summary>Gets the keys and bytes of each bucket in a node's store. It reads counters, and scans nothing.</summary>
    /// <inheritdoc cref="StatusAsync"/>
    public async Task<IReadOnlyList<BucketSize>> BucketSizesAsync(
        MemberInfo node, TimeSpan timeout, CancellationToken cancellation = default)
    {
        for (var all = new List<BucketSize>(); ;)
        {
            var request = new BucketSizesRequest(all is [.., var last] ? last.Bucket : "");
            var page = await AskUpkeepAsync<BucketSizesPage>(node, request, timeout, cancellation).ConfigureAwait(false);
            if (page.Buckets.IsEmpty) return all;
            all.AddRange(page.Buckets);
        }
    }

    /// <summary>The bucket sizes of each member that owns partitions.</summary>
    internal Task<MemberResponses<IReadOnlyList<BucketSize>>> AllBucketSizesAsync(
        ClusterInfo cluster, TimeSpan timeout, CancellationToken cancellation) => _nodes.AskAllAsync(
            cluster.Directory, member => BucketSizesAsync(member, timeout, cancellation), cancellation,
            cluster.Present.Where(member => member.Status != MemberState.Joining).Select(member => member.Id));

    /// <summary>
    /// Clears a node's record of partitions that lost every replica, so that backups succeed again, and ends a possible
    /// loss, so that tombstones are reaped again. Call it for every member.
    /// </summary>
    /// <returns>The number of those partitions.</returns>
    /// <inheritdoc cref="StatusAsync"/>
    public async Task<int> AcceptLossesAsync(MemberInfo node, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var before = await DirectoryAsync(node.Address, timeout, cancellation).ConfigureAwait(false);
        var accepted = await _nodes.AskAsync<LossesAccepted>(
            node.Id, node.Address, NodePaths.Refill, AcceptLosses.Instance, timeout, cancellation).ConfigureAwait(false);
        await UntilSavedAsync(before, SavedChange.OfAcceptedLosses(before.State, node.Id), timeout, cancellation).ConfigureAwait(false);
        return accepted.Partitions;
    }

    private Task<T> AskUpkeepAsync<T>(MemberInfo node, IWireMessage request, TimeSpan timeout, CancellationToken stop) =>
        _nodes.AskAsync<T>(node.Id, node.Address, NodePaths.Upkeep, request, timeout, stop);
}
