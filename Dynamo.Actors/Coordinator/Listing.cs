using Akka.Actor;
using Dynamo.Actors.Storage;
using Dynamo.Core.Buckets;
using Dynamo.Core.Listing;
using Dynamo.Core.Membership;
using Dynamo.Core.Quorum;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// One page of a listing, within one partition: R replicas list their next keys, and keys on which they differ are
/// read and merged. The node keeps no state between pages.
/// </summary>
internal sealed class Listing(ListRequest request, ConflictMode conflicts, TimeSpan timeout, long nowMs, bool allowsStale)
{
    private const int ConcurrentReads = 32;
    private readonly List<(Replica Replica, ReplicaPage Page)> _listed = [];
    private string _refusal = "";
    private int _refusers;
    private bool _isHealthyOneLate;

    public static Task<ClientReply> StartAsync(RequestContext context, ListRequest request)
    {
        var (view, partition) = (context.View, context.View.Ring.PartitionOf(request.Place.From));
        QuorumGroup[] groups = [.. BucketsOf(context, request).SelectMany(GroupsOf)];
        var allowsStale = request.Stale.Allow(view.State, request.Bucket);
        Replica[] replicas =
        [
            .. from node in groups.SelectMany(quorum => quorum.Nodes).Distinct()
               let actor = context.Replicas.ActorOf(node, NodePaths.Replica)
               where actor is not null && ((groups.Length == 1 && !allowsStale) || view.IsHealthy(node))
               orderby !view.IsHealthy(node), node != view.Self
               select new Replica(node, actor, view.IsHealthy(node)),
        ];
        var conflicts = context.OptionsOf(request.Bucket).Conflicts;
        return new Listing(request, conflicts, context.Settings.Request.ReplicaTimeout, context.Clock.NowMs, allowsStale)
            .PageAsync(replicas, groups, view.Ring, partition);

        IEnumerable<QuorumGroup> GroupsOf(string bucket)
        {
            var quorum = request.Quorum.Over(context.OptionsOf(bucket).Quorum);
            var placed = Placement.For(view.State, bucket, partition, quorum.N);
            yield return new([.. placed.Holders], quorum.R);
            foreach (var former in placed.FormerGroups(view, isStrict: false)) yield return former;
            if (placed.NextPrimaries is { IsEmpty: false } next) yield return QuorumGroup.Of(next, quorum.R);
        }
    }

    // One bucket for each quorum that the listing must meet. The empty name has the default options.
    private static IEnumerable<string> BucketsOf(RequestContext context, ListRequest request) => !request.SpansBuckets
        ? [request.Bucket]
        : context.View.State.Buckets.Keys.Prepend("").DistinctBy(name => context.OptionsOf(name).Quorum)
            .Union(context.View.State.OpenMoves.Select(move => move.Key));

    private async Task<ClientReply> PageAsync(Replica[] replicas, QuorumGroup[] groups, HashRing ring, int partition)
    {
        var ((first, last), max) = (ring.Tokens(partition), Math.Clamp(request.Max, 1, PageMerge.MaxKeys));
        var keys = new KeysRequest(first, last, request.Place.After, request.Bucket, request.Prefix, max)
        { SpansBuckets = request.SpansBuckets };
        var (wanted, asked) = (groups is [var only] ? only.Needed : replicas.Length, 0);
        while (_listed.Count < wanted && asked < replicas.Length)
            asked += await ListAsync([.. replicas.Skip(asked).Take(wanted - _listed.Count)], keys);
        // Replicas that refuse writes must not outvote the others.
        if (_refusers == _listed.Count) await ListAsync([.. replicas.Skip(asked).Where(replica => replica.IsHealthy)], keys);
        var shortfall = QuorumGroup.Shortfall(groups, HasListed, min: 1)
            ?? (_refusers == _listed.Count && _isHealthyOneLate ? (_refusers + 1, _refusers) : null);
        if (shortfall is not null && allowsStale)
            await ListAsync([.. replicas.Where(replica => !HasListed(replica.Node))], keys with { AllowsStale = true });
        if (shortfall is var (needed, had) && (!allowsStale || _listed.Count == 0))
        {
            var reason = (groups.Length > 1 && !request.SpansBuckets ? "the ring or N is changing, and " : "")
                + $"{had} of the {needed} replicas needed listed partition {partition}{_refusal}"
                + (request.Stale == StaleReads.AsBucket && !allowsStale ? $"; {StaleReadRules.Hint}" : "");
            return new RequestFailed(request.Id, FailureKind.QuorumNotMet, reason, needed, had);
        }

        var merged = PageMerge.Of([.. _listed.Select(listed => listed.Page)], max);
        var dead = new HashSet<StorageKey>();
        // Without a bucket, a key that is live on one replica is enough.
        foreach (var chunk in merged.Keys.Where(key => !key.IsSure && request.Bucket.Length > 0).Chunk(ConcurrentReads))
        {
            foreach (var (key, isLive) in chunk.Zip(await Task.WhenAll(chunk.Select(key => IsLiveAsync(key.Key)))))
                if (!isLive) dead.Add(key.Key);
        }
        ListPlace? next = !merged.IsEnd ? new ListPlace(first, merged.ScannedTo)
            : last.Value == ulong.MaxValue ? null : new ListPlace(new Token(last.Value + 1), null);
        return new ListReply(request.Id, [.. merged.Keys.Select(key => key.Key).Except(dead)], next)
        { MayBeStale = shortfall is not null };
    }

    private bool HasListed(NodeId node) => _listed.Exists(listed => listed.Replica.Node == node);

    /// <returns>The number of replicas asked.</returns>
    private async Task<int> ListAsync(Replica[] round, KeysRequest keys)
    {
        foreach (var (replica, response) in round.Zip(await Task.WhenAll(round.Select(to => AskAsync(to.Actor, keys)))))
        {
            if (response is AdminRefused refused) _refusal = $"; {refused.Reason}";
            _isHealthyOneLate |= response is null && replica.IsHealthy;
            if (response is not KeysPage listed) continue;
            _listed.Add((replica, listed.Page));
            if (listed.RefusesWrites) _refusers++;
        }
        return round.Length;
    }

    private async Task<object?> AskAsync(IActorRef replica, KeysRequest keys)
    {
        try
        {
            return await replica.Ask<object>(keys, timeout);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private async Task<bool> IsLiveAsync(StorageKey key)
    {
        var sets = await Task.WhenAll(_listed.Select(from => LargeSets.ReadAsync(from.Replica.Actor, key, null, timeout)));
        if (sets.Any(set => set is null)) throw new StoreException($"a replica cannot read the key {key}");
        var merged = sets.OfType<VersionSet>().Aggregate(VersionSet.Empty, (all, set) => all.Merge(set, conflicts));
        return !merged.IsGone(nowMs);
    }

    private sealed record Replica(NodeId Node, IActorRef Actor, bool IsHealthy);
}
