using Dynamo.Client.Bulk;
using Dynamo.Client.Syntax;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>A bucket's options after a change.</summary>
public sealed class ChangedBucket
{
    internal ChangedBucket(ClusterDirectory directory, string bucket, IReadOnlyList<NodeId> unreached)
    {
        (Version, Options) = directory.State.BucketTable[bucket].Entry ?? new(0, directory.Defaults);
        (Directory, Unreached) = (directory, unreached);
    }

    /// <summary>Grows with each change of the options; 0: they were never set.</summary>
    public long Version { get; }

    /// <summary>The options in force.</summary>
    public BucketOptions Options { get; }

    /// <summary>The members that did not confirm the options. They learn them by gossip.</summary>
    public IReadOnlyList<NodeId> Unreached { get; }

    /// <summary>The directory of the node that took the change.</summary>
    internal ClusterDirectory Directory { get; }

    internal ClusterState State => Directory.State;
}

/// <summary>The result of a drop of a bucket.</summary>
public sealed class DroppedBucket
{
    internal DroppedBucket(long deleted, IReadOnlyList<NodeId> unreached)
    {
        Deleted = deleted;
        Unreached = unreached;
    }

    /// <summary>The number of deleted keys.</summary>
    public long Deleted { get; }

    /// <summary>
    /// The members that did not respond. Their hints may bring keys back, so drop the bucket again once they are up.
    /// </summary>
    public IReadOnlyList<NodeId> Unreached { get; }
}

public sealed partial class DynamoAdmin
{
    /// <summary>Sets a bucket's options, and waits until every reachable node uses them.</summary>
    /// <exception cref="DynamoBadRequestException">The options are invalid.</exception>
    /// <inheritdoc cref="StatusAsync"/>
    public async Task<long> SetBucketAsync(
        NodeAddress node, string bucket, BucketOptions options, TimeSpan timeout, CancellationToken cancellation = default)
    {
        if (options.WhyNot(bucket) is { } reason) throw new DynamoBadRequestException(reason);
        var patch = new BucketPatch(bucket).With(options);
        return (await PatchBucketAsync(node, patch, timeout, cancellation: cancellation).ConfigureAwait(false)).Version;
    }

    /// <summary>Changes the newest options that a reachable node has, and waits until every reachable node uses them.</summary>
    /// <param name="contact">The node to send the change to.</param>
    /// <param name="bucket">The bucket's name.</param>
    /// <param name="change">Computes the new options. Must be idempotent: it runs again after a concurrent change.</param>
    /// <param name="timeout">How long to wait for each node.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoBadRequestException">The options are invalid.</exception>
    /// <exception cref="DynamoUnavailableException">
    /// The contact did not answer, concurrent changes kept winning, or a new TTL reached fewer than half of the members.
    /// </exception>
    public Task<ChangedBucket> ChangeBucketAsync(
        NodeAddress contact, string bucket, Func<BucketOptions, BucketOptions> change, TimeSpan timeout,
        CancellationToken cancellation = default) => PatchBucketAsync(contact, new(bucket), timeout, change, cancellation);

    /// <summary>Sets whether a bucket refuses a drop, a restore into it, and a shorter TTL.</summary>
    /// <returns>The members that did not confirm the change. They learn it by gossip.</returns>
    /// <exception cref="DynamoBadRequestException">The name is invalid.</exception>
    /// <exception cref="DynamoUnavailableException">
    /// The contact did not answer in time, or no majority of the members has saved the protection.
    /// </exception>
    public async Task<IReadOnlyList<NodeId>> SetProtectedAsync(
        NodeAddress contact, string bucket, bool isProtected, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var patch = new BucketPatch(bucket).With(BucketOption.Protected, isProtected ? 1 : 0);
        return (await PatchBucketAsync(contact, patch, timeout, cancellation: cancellation).ConfigureAwait(false)).Unreached;
    }

    /// <summary>Whether the contact knows the bucket as protected: see <see cref="SetProtectedAsync"/>.</summary>
    /// <exception cref="DynamoUnavailableException">The contact did not answer in time.</exception>
    public async Task<bool> IsProtectedAsync(
        NodeAddress contact, string bucket, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var cluster = await _nodes.FormedDirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false);
        return BucketOption.Protected.Get(cluster.State, bucket) > 0;
    }

    /// <summary>Makes each key of an empty bucket a linearizable register, or an ordinary key again.</summary>
    /// <remarks>
    /// Every member must respond, unless the option has this value already. After a failure, the same call resumes the
    /// switch.
    /// </remarks>
    /// <exception cref="DynamoBadRequestException">The bucket has keys.</exception>
    /// <exception cref="DynamoUnavailableException">A member did not respond in time.</exception>
    public Task SetLinearizableAsync(
        NodeAddress contact, string bucket, bool isLinearizable, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var patch = new BucketPatch(bucket).With(BucketOption.Linearizable, isLinearizable ? 1 : 0);
        return PatchBucketAsync(contact, patch, timeout, cancellation: cancellation);
    }

    /// <summary>Whether the contact knows the bucket as linearizable: see <see cref="SetLinearizableAsync"/>.</summary>
    /// <exception cref="DynamoUnavailableException">The contact did not answer in time.</exception>
    public async Task<bool> IsLinearizableAsync(
        NodeAddress contact, string bucket, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var cluster = await _nodes.FormedDirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false);
        return cluster.State.IsLinearizable(bucket);
    }

    /// <summary>Deletes all keys of a bucket, also in linked data centres. Its options stay.</summary>
    /// <remarks>
    /// Keys are deleted one by one, so stop the bucket's writers first. After a failure or a cancellation, the same call
    /// deletes the rest.
    /// </remarks>
    /// <param name="contact">A node of the cluster.</param>
    /// <param name="bucket">The bucket's name.</param>
    /// <param name="timeout">How long to wait for each request. The whole drop has no limit.</param>
    /// <param name="cancellation">Stops the drop. The keys that it has deleted stay deleted.</param>
    /// <exception cref="DynamoBadRequestException">The name is invalid, or the bucket is protected.</exception>
    /// <exception cref="DynamoException">
    /// The contact or most members did not respond, or some keys could not be deleted.
    /// </exception>
    public async Task<DroppedBucket> DropBucketAsync(
        NodeAddress contact, string bucket, TimeSpan timeout, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(bucket);
        if (StorageKey.WhyNotBucket(bucket) is { } reason) throw new DynamoBadRequestException(reason);
        var requestTimeout = timeout < DynamoClient.LongestTimeout ? timeout : DynamoClient.LongestTimeout;
        var client = DynamoClient.In(_system, new DynamoClientOptions { Contacts = [contact], Timeout = requestTimeout });
        await using var disposal = client.ConfigureAwait(false);
        var hasDeleted = false;
        try
        {
            return await DropBucketAsync(contact, client, bucket, timeout, () => hasDeleted = true, cancellation)
                .ConfigureAwait(false);
        }
        catch (DynamoException e) when (hasDeleted && !e.MayHaveTakenEffect)
        {
            throw UnfinishedCall.Failure("some keys were deleted and others may remain, so repeat the drop", e);
        }
    }

    /// <summary>Applies all parts of a patch or none, and waits until every reachable node uses them.</summary>
    internal Task<ChangedBucket> PatchBucketAsync(
        NodeAddress contact, BucketPatch patch, TimeSpan timeout, Func<BucketOptions, BucketOptions>? change = null,
        CancellationToken cancellation = default) =>
        patch[BucketOption.Linearizable] is { } value
            ? new LinearizableCommand(_nodes, contact, patch.Bucket, isOn: value != 0, timeout, cancellation)
                .RunAsync(patch.Without(BucketOption.Linearizable))
            : new BucketPatcher(_nodes, contact, timeout, cancellation).RunAsync(patch, change);

    /// <summary>Deletes all keys of a bucket, also those that only hints hold.</summary>
    internal async Task<DroppedBucket> DropBucketAsync(
        NodeAddress contact, IDynamoClient client, string bucket, TimeSpan timeout, Action? onDeleted = null,
        CancellationToken cancellation = default)
    {
        var cluster = await _nodes.FormedDirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false);
        var deleted = 0L;
        var drop = new BucketDrop(
            _nodes, cluster, client, bucket, timeout, onDeleted + (() => Interlocked.Increment(ref deleted)), cancellation);
        var audit = new AuditedCommand(_nodes, contact, $"drop-bucket {bucket}", timeout, cancellation);
        await audit.StartAsync(cluster, bucket).ConfigureAwait(false);
        var dropping = SuspendingIndexesAsync(contact, cluster, client, bucket, drop.RunAsync, timeout, cancellation);
        var unreached = await audit.FinishAsync(dropping, _ => Plural.Keys(deleted)).ConfigureAwait(false);
        return new DroppedBucket(deleted, unreached);
    }
}
