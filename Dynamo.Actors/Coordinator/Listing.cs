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
internal sealed class Listing(ListRequest request, ConflictMode conflicts, TimeSpan timeout, long nowMs)
{
    private const int ConcurrentReads = 32;
    private readonly List<(Replica Replica, ReplicaPage Page)> _listed = [];
    private string _refusal = "";

    public static Task<ClientReply> StartAsync(RequestContext context, ListRequest request)
    {
        var (view, partition) = (context.View, context.View.Ring.PartitionOf(request.Place.From));
        QuorumGroup[] groups = [.. BucketsOf(context, request).SelectMany(GroupsOf)];
        Replica[] replicas =
        [
            .. from node in groups.SelectMany(quorum => quorum.Nodes).Distinct()
               let actor = context.Replicas.ActorOf(node, NodePaths.Replica)
               where actor is not null && (groups.Length == 1 || view.IsHealthy(node))
               orderby !view.IsHealthy(node), node != view.Self
               select new Replica(node, actor),
        ];
        var conflicts = context.OptionsOf(request.Bucket).Conflicts;
        return new Listing(request, conflicts, context.Settings.Request.ReplicaTimeout, context.Clock.NowMs)
            .PageAsync(replicas, groups, view.Ring, partition);

        IEnumerable<QuorumGroup> GroupsOf(string bucket)
        {
            var quorum = request.Quorum.Over(context.OptionsOf(bucket).Quorum);
            var placed = Placement.For(view.State, bucket, partition, quorum.N);
            yield return new([.. placed.Holders], quorum.R);
            foreach (var former in placed.FormerGroups(view, isStrict: false)) yield return former;
            if (placed.NextPrimaries is { IsEmpty: false } next) yield return new(next, Math.Min(quorum.R, next.Length));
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
        var wanted = groups is [var only] ? only.Needed : replicas.Length;
        for (var asked = 0; _listed.Count < wanted && asked < replicas.Length;)
        {
            Replica[] round = [.. replicas.Skip(asked).Take(wanted - _listed.Count)];
            asked += round.Length;
            foreach (var (replica, page) in round.Zip(await Task.WhenAll(round.Select(to => ListAsync(to.Actor, keys)))))
                if (page is not null) _listed.Add((replica, page));
        }
        if (QuorumGroup.Shortfall(groups, [.. _listed.Select(listed => listed.Replica.Node)], min: 1) is var (needed, had))
        {
            var reason = (groups.Length > 1 && !request.SpansBuckets ? "the ring or N is changing, and " : "")
                + $"{had} of the {needed} replicas needed listed partition {partition}{_refusal}";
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
        return new ListReply(request.Id, [.. merged.Keys.Select(key => key.Key).Except(dead)], next);
    }

    private async Task<ReplicaPage?> ListAsync(IActorRef replica, KeysRequest keys)
    {
        try
        {
            var response = await replica.Ask<object>(keys, timeout);
            if (response is AdminRefused refused) _refusal = $"; {refused.Reason}";
            return (response as KeysPage)?.Page;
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

    private sealed record Replica(NodeId Node, IActorRef Actor);
}
