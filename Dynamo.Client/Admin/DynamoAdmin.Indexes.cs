using System.Collections.Immutable;
using Dynamo.Client.Indexes;
using Dynamo.Core.Access;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Patches;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>An index that the cluster keeps, as its most advanced follower reports it.</summary>
/// <param name="Bucket">The bucket's name.</param>
/// <param name="Name">The index's name.</param>
/// <param name="Declaration">What it indexes.</param>
/// <param name="Status">Behind, if no follower responds.</param>
/// <param name="Unreadable">The keys that <see cref="IndexQuery.Unreadable"/> finds, counted up to 1000.</param>
/// <param name="Followers">The nodes that keep the index's cursor. Others share the following.</param>
/// <param name="Failure">Why it makes no progress; null: it does.</param>
public sealed record IndexInfo(
    string Bucket, string Name, IndexDeclaration Declaration, IndexStatus Status, int Unreadable,
    IReadOnlyList<NodeId> Followers, string? Failure)
{
    internal const int MaxUnreadable = 1000;

    /// <summary>The command that lists the values that this index cannot read.</summary>
    internal string UnreadableCommand =>
        $"dynamo find {ShellQuoting.Quote(Name)} --unreadable --bucket {ShellQuoting.Quote(Bucket)}";
}

public sealed partial class DynamoAdmin
{
    private static readonly TimeSpan GossipAllowance = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Declares an index that the cluster keeps, and waits until every reachable node knows it, but not for its build. It turns
    /// the bucket's feed on if that is off. A changed declaration rebuilds the index, and an equal one has no effect.
    /// </summary>
    /// <param name="contact">The node to send the change to.</param>
    /// <param name="bucket">The bucket's name. It may have keys already.</param>
    /// <param name="name">1 to 64 letters, digits, hyphens, underscores and dots.</param>
    /// <param name="declaration">The indexed field.</param>
    /// <param name="timeout">How long to wait for each node.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <returns>The members that did not confirm the change. They learn it by gossip.</returns>
    /// <exception cref="DynamoBadRequestException">
    /// An argument is invalid, the cluster has 100 indexes or feeds.
    /// </exception>
    /// <exception cref="DynamoUnavailableException">The contact did not answer in time.</exception>
    public async Task<IReadOnlyList<NodeId>> DeclareIndexAsync(
        NodeAddress contact, string bucket, string name, IndexDeclaration declaration, TimeSpan timeout,
        CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(declaration);
        return (await SetIndexAsync(contact, bucket, name, declaration, timeout, cancellation).ConfigureAwait(false))
            .Unreached;
    }

    /// <summary>Drops a declared index. The nodes then delete its entries. The bucket's feed stays on.</summary>
    /// <inheritdoc cref="DeclareIndexAsync" path="/*[self::returns or self::param[@name!='declaration']]"/>
    /// <exception cref="DynamoBadRequestException">The bucket never had an index of this name.</exception>
    /// <exception cref="DynamoUnavailableException">The contact did not answer in time.</exception>
    public async Task<IReadOnlyList<NodeId>> DropIndexAsync(
        NodeAddress contact, string bucket, string name, TimeSpan timeout, CancellationToken cancellation = default) =>
        (await SetIndexAsync(contact, bucket, name, null, timeout, cancellation).ConfigureAwait(false)).Unreached;

    /// <summary>The declared indexes of the buckets that this data centre holds, by bucket and name.</summary>
    /// <inheritdoc cref="FeedsAsync" path="/*[not(self::summary)]"/>
    public async Task<IReadOnlyList<IndexInfo>> IndexesAsync(
        NodeAddress contact, TimeSpan timeout, CancellationToken cancellation = default) => await IndexesInAsync(
            await _nodes.FormedDirectoryAsync(contact, timeout, cancellation).ConfigureAwait(false), timeout, cancellation)
                .ConfigureAwait(false);

    internal async Task<IReadOnlyList<IndexInfo>> IndexesInAsync(
        ClusterDirectory here, TimeSpan timeout, CancellationToken stop)
    {
        var indexes =
            IndexGeneration.DeclaredIn(here.State).Where(index => here.State.Links.Holds(here.ClusterName, index.Bucket));
        if (!indexes.Any()) return [];
        var reports = await _nodes.AskAllAsync(here, member => _nodes.AskAsync<FollowersReport>(
            member.Id, member.Address, NodePaths.Indexes, FollowersRequest.Instance, timeout, stop), stop)
                .ConfigureAwait(false);
        var byIndex =
            reports.SelectMany(node => node.Value?.Followers ?? [], (node, report) => (Node: node.Key, Report: report))
            .ToLookup(follower => (follower.Report.Bucket, follower.Report.Name, follower.Report.Version));
        return
        [
            .. from index in indexes
               let followers = byIndex[(index.Bucket, index.Name, index.Register.Version)]
               let best = followers.Select(follower => follower.Report)
                   .MinBy(report => (report.LagMs ?? long.MaxValue, -report.KeysRead))
               select new IndexInfo(
                   index.Bucket, index.Name, index.Declaration! with { ReadsHourOffsets = false },
                   IndexStatus.Of(best?.State ?? IndexState.Behind, best?.KeysRead ?? 0, best?.LagMs),
                   followers.Select(follower => follower.Report.Unreadable).DefaultIfEmpty().Max(),
                   [.. followers.Select(follower => follower.Node).Order()],
                   best is null ? "no follower responds" : best.Failure == "" ? null : best.Failure),
        ];
    }

    /// <summary>A declaration of null drops the index.</summary>
    internal async Task<ChangedBucket> SetIndexAsync(
        NodeAddress contact, string bucket, string name, IndexDeclaration? declaration, TimeSpan timeout,
        CancellationToken stop)
    {
        if ((IndexGeneration.ValidateNames(bucket, name) ?? declaration?.Validate()) is { } bad)
            throw DynamoBadRequestException.Of(bad);
        if (declaration?.SortType == IndexSortType.Time)
            declaration = await WithParserAsync(contact, bucket, name, declaration, timeout, stop).ConfigureAwait(false);
        var patch = new BucketPatch(bucket).WithIndex(name, declaration?.Encode() ?? "");
        var changed = await PatchBucketAsync(contact, patch, timeout, cancellation: stop).ConfigureAwait(false);
        return IndexGeneration.Of(changed.State, bucket, name) is { Register.Version: 0 }
            ? throw Indexes.MissingIndex.Refusal(changed.State, bucket, name) : changed;
    }

    // A repeated declaration keeps its parser, and so its entries. A new one gets the newest.
    private async Task<IndexDeclaration> WithParserAsync(
        NodeAddress contact, string bucket, string name, IndexDeclaration declaration, TimeSpan timeout, CancellationToken stop)
    {
        var here = await _nodes.FormedDirectoryAsync(contact, timeout, stop).ConfigureAwait(false);
        var current = IndexGeneration.Of(here.State, bucket, name).Declaration;
        if (current is not null && current with { ReadsHourOffsets = false } == declaration) return current;
        return declaration with { ReadsHourOffsets = true };
    }

    /// <summary>
    /// Runs the drop of a bucket. If that holds the entries of indexes, they count as incomplete from its start, and are rebuilt
    /// after its end: a rebuild beside the drop would lose entries for good.
    /// </summary>
    private async Task<T> SuspendingIndexesAsync<T>(
        NodeAddress contact, ClusterDirectory here, IDynamoClient client, string bucket, Func<Task<T>> drop,
        TimeSpan timeout, CancellationToken stop)
    {
        if (!IndexBucket.Is(bucket, here.State, here.ClusterName)) return await drop().ConfigureAwait(false);
        var unfenced = await SetFenceAsync("1").ConfigureAwait(false);
        var n = here.State.OptionsOf(bucket, here.Defaults).Quorum.N;
        if (IndexBucket.UnfencedPartition(here.State.Ring.Serving, n, unfenced) is { } partition)
        {
            throw new DynamoUnavailableException(
                $"nothing was dropped: partition {partition} has no majority without {string.Join(", ", unfenced.Order())}, "
                + "which did not confirm the drop. Lookups stay stopped until you run the command again, once these nodes respond");
        }
        // Lookups of a declared index rely on their coordinator's state.
        if (unfenced.Count > 0) await _nodes.Pause(GossipAllowance, stop).ConfigureAwait(false);
        await DeleteCheckpointsAsync().ConfigureAwait(false);
        var result = await drop().ConfigureAwait(false);
        await SetFenceAsync("").ConfigureAwait(false);
        await DeleteCheckpointsAsync().ConfigureAwait(false);
        return result;

        async Task<IReadOnlySet<NodeId>> SetFenceAsync(string value)
        {
            var fence = new BucketPatch(bucket) { Index = (IndexBucket.DropRegister, value) };
            return await new FencePatcher(_nodes, timeout, stop).RunAsync(contact, fence).ConfigureAwait(false);
        }

        // The deleted checkpoints tell the clients whose directory is outdated.
        async Task DeleteCheckpointsAsync()
        {
            var majority = IndexStore.MajorityOf(here, bucket);
            await foreach (var key in client.ListAsync(bucket, default, majority, stop).ConfigureAwait(false))
                if (IndexBucket.IsCursor(key.ToStorageKey()))
                    await client.RemoveAsync(key, majority, stop).ConfigureAwait(false);
        }
    }
}
