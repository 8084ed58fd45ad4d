using Dynamo.Client.Leases;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Processors;

/// <summary>What a feed processor does with a bucket's changes. See docs/use/feed.md.</summary>
/// <remarks>Each call gets a new service scope.</remarks>
/// <typeparam name="T">The type of the bucket's values.</typeparam>
public interface IFeedHandler<T>
{
    /// <summary>Applies one page, or a part of it. A change may come again, so applying it twice must be harmless.</summary>
    /// <remarks>
    /// If it throws, its changes come again in smaller calls. Throw also when a fenced write is refused, because a
    /// return counts as success while the lease is held.
    /// </remarks>
    /// <param name="changes">At least one, and each key at most once.</param>
    /// <param name="lease">The processor's lease, whose fencing number protects the writes. Do not dispose it.</param>
    /// <param name="cancellation">Is cancelled when the lease is lost or the host stops.</param>
    Task HandleAsync(IReadOnlyList<VersionedChange<T>> changes, DynamoLease lease, CancellationToken cancellation);

    /// <summary>
    /// The processor is about to deliver every key, because it has no cursor or that has expired. It will not report the
    /// keys that were deleted meanwhile, so discard a view that mirrors the bucket. Keep a view that outlives its source,
    /// such as the totals of values that expire (docs/learn/time-series.md).
    /// </summary>
    /// <inheritdoc cref="HandleAsync" path="/param[@name!='changes']"/>
    Task StartOverAsync(DynamoLease lease, CancellationToken cancellation);
}
