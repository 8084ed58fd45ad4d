using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>A bucket's options after a change.</summary>
public sealed class ChangedBucket
{
    internal ChangedBucket(BucketEntry entry, IReadOnlyList<NodeId> unreached) =>
        (Version, Options, Unreached) = (entry.Version, entry.Options, unreached);

    /// <summary>The number of times that the options were set.</summary>
    public long Version { get; }

    /// <summary>The options in force.</summary>
    public BucketOptions Options { get; }

    /// <summary>The members that did not confirm the options. They learn them by gossip.</summary>
    public IReadOnlyList<NodeId> Unreached { get; }
}

public sealed partial class DynamoAdmin
{
    private const int MaxBucketAttempts = 5;

    /// <summary>Sets a bucket's options, and waits until every reachable node uses them.</summary>
    /// <exception cref="DynamoBadRequestException">The options are invalid.</exception>
    /// <inheritdoc cref="StatusAsync"/>
    public async Task<long> SetBucketAsync(
        NodeAddress node, string bucket, BucketOptions options, TimeSpan timeout, CancellationToken cancellation = default)
    {
        if (options.WhyNot(bucket) is { } reason) throw new DynamoBadRequestException(reason);
        return (await ChangeBucketAsync(node, bucket, _ => options, timeout, cancellation).ConfigureAwait(false)).Version;
    }

    /// <summary>Changes the newest options that a reachable node has, and waits until every reachable node uses them.</summary>
    /// <param name="contact">The node to send the change to.</param>
    /// <param name="bucket">The bucket's name.</param>
    /// <param name="change">Computes the new options. Must be idempotent: it runs again after a concurrent change.</param>
    /// <param name="timeout">How long to wait for each node.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoBadRequestException">The options are invalid.</exception>
    /// <exception cref="DynamoUnavailableException">The contact did not answer, or concurrent changes kept winning.</exception>
    public async Task<ChangedBucket> ChangeBucketAsync(
        NodeAddress contact, string bucket, Func<BucketOptions, BucketOptions> change, TimeSpan timeout,
        CancellationToken cancellation = default)
    {
        var spread = new StateSpread(_nodes, contact, timeout, cancellation);
        for (var attempt = 0; attempt <= MaxBucketAttempts; attempt++)
        {
            var here = await spread.UntilAsync((a, b) => EntryOf(a) == EntryOf(b), timeout).ConfigureAwait(false);
            var wanted = change(here.State.OptionsOf(bucket, here.Defaults));
            if (attempt > 0 && EntryOf(here.State) is { } entry && entry.Options == wanted) return new(entry, spread.Unreached);
            if (wanted.WhyNot(bucket) is { } reason) throw new DynamoBadRequestException(reason);
            await _nodes.AskGossiperAsync<BucketSet>(contact, new SetBucket(bucket, wanted), timeout, cancellation)
                .ConfigureAwait(false);
        }
        throw new DynamoUnavailableException($"other commands keep changing the options of bucket {bucket}: try again");

        BucketEntry? EntryOf(ClusterState state) => state.Buckets.GetValueOrDefault(bucket);
    }

    /// <summary>Deletes all keys of a bucket, also those that only hints hold.</summary>
    /// <returns>The members that did not respond: hints that they hold may still arrive.</returns>
    internal Task<IReadOnlyList<NodeId>> DropBucketAsync(
        NodeAddress contact, IDynamoClient client, string bucket, TimeSpan timeout, Action? onDeleted = null,
        CancellationToken cancellation = default) =>
        new BucketDrop(_nodes, client, bucket, timeout, onDeleted, cancellation).RunAsync(contact);
}
