using Akka.Actor;
using Dynamo.Actors.Storage;
using Dynamo.Core.Buckets;
using Dynamo.Core.Listing;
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
    private readonly List<(IActorRef Replica, ReplicaPage Page)> _listed = [];
    private string _refusal = "";

    /// <summary>The former primaries while N changes. All replicas are then asked at once.</summary>
    private (IActorRef[] Replicas, int Needed)? Former { get; init; }

    public static Task<ClientReply> StartAsync(RequestContext context, ListRequest request)
    {
        var (view, bucket) = (context.View, context.OptionsOf(request.Bucket));
        var (quorum, partition) = (request.Quorum.Over(bucket.Quorum), view.Ring.PartitionOf(request.Place.From));
        var (resize, timeout) = (view.Resizes.Of(request.Bucket), context.Settings.Request.ReplicaTimeout);
        var listing = new Listing(request, bucket.Conflicts, timeout, context.Clock.NowMs)
        {
            Former = resize is null ? null
                : (Replicas(resize.FormerN), Math.Max(1, resize.FormerQuorum(view, partition, isStrict: false))),
        };
        return listing.PageAsync(Replicas(Math.Max(resize?.MaxN ?? 0, quorum.N)), quorum.R, view.Ring, partition);

        IActorRef[] Replicas(int n) =>
        [
            .. view.Ring.Primaries(partition, n).ToArray().Where(node => resize is null || view.IsHealthy(node))
                .OrderBy(node => !view.IsHealthy(node)).ThenBy(node => node != view.Self)
                .Select(node => context.Replicas.ActorOf(node, NodePaths.Replica)).OfType<IActorRef>(),
        ];
    }

    private async Task<ClientReply> PageAsync(IActorRef[] replicas, int r, HashRing ring, int partition)
    {
        var ((first, last), max) = (ring.Tokens(partition), Math.Clamp(request.Max, 1, PageMerge.MaxKeys));
        var keys = new KeysRequest(first, last, request.Place.After, request.Bucket, request.Prefix, max);
        for (var asked = 0; _listed.Count < r && asked < replicas.Length;)
        {
            var round = Former is null ? [.. replicas.Skip(asked).Take(r - _listed.Count)] : replicas;
            asked += round.Length;
            foreach (var (replica, page) in round.Zip(await Task.WhenAll(round.Select(to => ListAsync(to, keys)))))
                if (page is not null) _listed.Add((replica, page));
        }
        if (_listed.Count < r)
        {
            var reason = $"{_listed.Count} of the {r} replicas needed listed partition {partition}{_refusal}";
            return new RequestFailed(request.Id, FailureKind.QuorumNotMet, reason, r, _listed.Count);
        }
        if (Former is var (former, needed) && _listed.Count(l => former.Contains(l.Replica)) is var had && had < needed)
        {
            var reason = $"N is changing, and {had} of the {needed} former primaries needed listed partition {partition}"
                + _refusal;
            return new RequestFailed(request.Id, FailureKind.QuorumNotMet, reason, needed, had);
        }

        var merged = PageMerge.Of([.. _listed.Select(listed => listed.Page)], max);
        var dead = new HashSet<StorageKey>();
        // To list a bucket's name, a key that is live on one replica is enough.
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
        var sets = await Task.WhenAll(_listed.Select(from => LargeSets.ReadAsync(from.Replica, key, null, timeout)));
        if (sets.Any(set => set is null)) throw new StoreException($"a replica cannot read the key {key}");
        var merged = sets.OfType<VersionSet>().Aggregate(VersionSet.Empty, (all, set) => all.Merge(set, conflicts));
        return !merged.IsGone(nowMs);
    }
}
