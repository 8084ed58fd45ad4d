using Dynamo.Client.Admin;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Microsoft.Extensions.Logging;

namespace Dynamo.Client.Schema;

/// <summary>Sets the options of declared buckets that were never set, by the administrator's usual commands.</summary>
internal sealed class SchemaSetUp(DynamoClient client, ILogger log, CancellationToken cancellation)
{
    // A command waits for rounds of gossip and for every member's disk.
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromSeconds(30);

    private readonly DynamoAdmin _admin = DynamoAdmin.In(client.Actors);

    // Why each need was left unmet.
    private readonly Dictionary<(string Bucket, string Subject), string> _reasons = [];

    /// <returns>The differences that remain.</returns>
    public async Task<IReadOnlyList<BucketDifference>> RunAsync(IReadOnlyList<DeclaredBucket> buckets)
    {
        var contact = await FindContactAsync().ConfigureAwait(false);
        var spread = new StateSpread(_admin.Nodes, contact, client.Timeout, cancellation) { ReadsLinks = true };
        var cluster = await spread.UntilAsync(Agree, CommandTimeout).ConfigureAwait(false);
        var whyStopped = WhyOnlyReports(cluster, spread.Unreached);
        foreach (var bucket in buckets) await SetUpAsync(contact, bucket, cluster, whyStopped).ConfigureAwait(false);
        // Another set-up or an operator may have changed a bucket meanwhile.
        var latest = await _admin.DirectoryAsync(contact, CommandTimeout, cancellation).ConfigureAwait(false);
        List<BucketDifference> remaining = [.. buckets.SelectMany(bucket => UnmetNeed.Of(bucket, latest)).Select(Explained)];
        foreach (var difference in remaining) log.LogWarning("{Difference}", difference);
        // The program's next request and health check must not wait for the client's refresh.
        await client.AdoptAsync(latest, cancellation).ConfigureAwait(false);
        return remaining;

        bool Agree(ClusterState one, ClusterState other) => buckets.All(bucket =>
            one.BucketTable[bucket.Name] with { Move = null } == other.BucketTable[bucket.Name] with { Move = null });
    }

    // Another site or an absent member may know that an option was set, and the later change would replace it.
    private static string? WhyOnlyReports(ClusterDirectory cluster, IReadOnlyList<NodeId> unreached)
    {
        if (cluster.State.Links.PeersOf(cluster.ClusterName).Any()) return "the cluster is linked";
        if (unreached.Count == 0) return null;
        return $"a change needs every member, and the set-up has not reached {NodeNames.Some([.. unreached])}";
    }

    private async Task<NodeAddress> FindContactAsync()
    {
        var known = await client.FirstSiteAsync(cancellation).ConfigureAwait(false);
        foreach (var member in known.State.Present.OrderBy(member => known.Unreachable.Contains(member.Id)))
        {
            var asking = _admin.Nodes.FormedDirectoryAsync(member.Address, client.Timeout, cancellation);
            var its = (await DynamoResult.OfAsync(asking).ConfigureAwait(false)).Value;
            if (its is not null) return member.Address;
        }
        throw new DynamoUnavailableException("no bucket was set up, because no node responds that has met its cluster");
    }

    private BucketDifference Explained(UnmetNeed need)
    {
        var difference = need.Difference;
        var reason = _reasons.GetValueOrDefault(
            (difference.Bucket, need.Subject), "another command changed it during the set-up");
        return difference with { Description = $"{difference.Description} (not set up: {reason})" };
    }

    private async Task SetUpAsync(
        NodeAddress contact, DeclaredBucket bucket, ClusterDirectory cluster, string? whyStopped)
    {
        foreach (var need in UnmetNeed.Of(bucket, cluster))
        {
            var reason = whyStopped ?? need.WhyKept;
            try
            {
                reason ??= await TryMeetAsync(contact, need, cluster.State).ConfigureAwait(false);
            }
            catch (DynamoException e)
            {
                // Any other option would keep the next set-up from making the bucket linearizable.
                (reason, whyStopped) = (e.Message, "an earlier step for the bucket has failed");
            }
            if (reason is null) log.LogInformation("Ran {Command}", need.Difference.Command);
            else _reasons[(bucket.Name, need.Subject)] = reason;
        }
    }

    /// <returns>Why the need is left unmet; null: it is met now.</returns>
    private async Task<string?> TryMeetAsync(NodeAddress contact, UnmetNeed need, ClusterState state)
    {
        var patch = need.Patch;
        if (need.DiscardsSiblings)
        {
            var held = await BucketKeys.FindAnyAsync(_admin.Nodes, state, patch.Bucket, CommandTimeout, cancellation)
                .ConfigureAwait(false);
            if (held is not null) return "the bucket has keys, and last-write-wins may discard values of them";
        }
        var change = patch.Index is var (register, declaration)
            ? _admin.SetIndexAsync(
                contact, patch.Bucket, register[IndexGeneration.RegisterPrefix.Length..],
                IndexDeclaration.Decode(declaration), CommandTimeout, cancellation)
            : _admin.PatchBucketAsync(contact, patch, CommandTimeout, cancellation: cancellation);
        await change.ConfigureAwait(false);
        return null;
    }
}
