using Dynamo.Core.Buckets;
using Dynamo.Core.Listing;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// One page of a listing that is no <see cref="ProvenPage"/>, within one partition: R replicas list their next keys, and
/// keys on which they differ are read and merged. The node keeps no state between pages.
/// </summary>
internal sealed class Listing(
    ListRequest request, PageQuorum<KeysPage> quorum, ConflictMode conflicts, TimeSpan timeout, long nowMs)
{
    private const int ConcurrentReads = 32;

    /// <summary>What a replica is asked for the page.</summary>
    public static KeysRequest KeysOf(ListRequest request, HashRing ring)
    {
        var (first, last) = ring.Tokens(ring.PartitionOf(request.Place.Token));
        var from = new Token(Math.Max(first.Value, request.Place.From.Value));
        var max = Math.Clamp(request.Max, 1, PageMerge.MaxKeys);
        return new(from, last, request.Place.After, request.Bucket, request.Prefix, max) { SpansBuckets = request.SpansBuckets };
    }

    /// <inheritdoc cref="Query.Start" path="/param"/>
    public static Task<ClientReply> StartAsync(RequestContext context, ListRequest request, List<NodeId> late)
    {
        var partition = context.View.Ring.PartitionOf(request.Place.Token);
        var quorum = new PageQuorum<KeysPage>(
            context, request, request.Bucket, partition,
            BucketsOf(context, request).Select(bucket => (bucket, RulesOf(context, request, bucket))),
            request.SpansBuckets ? ReadPurpose.Export : ReadPurpose.Page);
        quorum.NoteLate(late);
        var conflicts = context.OptionsOf(request.Bucket).Conflicts;
        return new Listing(request, quorum, conflicts, context.Settings.Request.ReplicaTimeout, context.Clock.NowMs)
            .PageAsync(KeysOf(request, context.View.Ring));
    }

    // One bucket for each quorum that the listing must meet. The empty name has the default options.
    private static IEnumerable<string> BucketsOf(RequestContext context, ListRequest request) =>
        request is not ({ SpansBuckets: true } or { Bucket: "", Quorum.PR: > 0 }) ? [request.Bucket]
        : context.View.State.Buckets.Keys.Prepend("")
                .DistinctBy(name => (context.OptionsOf(name).Quorum, context.View.State.IsLinearizable(name)))
            .Union(context.View.State.OpenMoves.Select(move => move.Key));

    // A strict listing of the buckets' names meets every bucket's quorum, as far as that bucket has replicas.
    private static QuorumRules RulesOf(RequestContext context, ListRequest request, string bucket)
    {
        var own = context.OptionsOf(bucket).Quorum;
        return request.SpansBuckets || bucket == request.Bucket ? request.Quorum.Over(own)
            : request.Quorum.ReplaceIn(own).Within(Math.Min(own.N, context.View.Ring.Nodes.Count));
    }

    private async Task<ClientReply> PageAsync(KeysRequest keys)
    {
        if (await quorum.CollectAsync((_, allowsStale) => keys with { AllowsStale = allowsStale }) is { } failed)
            return failed;

        var merged = PageMerge.Of([.. quorum.Pages.Select(listed => listed.Page)], keys.Max);
        var dead = new HashSet<StorageKey>();
        // Without a bucket, a key that is live on one replica is enough.
        foreach (var chunk in merged.Keys.Where(key => !key.IsSure && request.Bucket.Length > 0).Chunk(ConcurrentReads))
        {
            foreach (var (key, isLive) in chunk.Zip(await Task.WhenAll(chunk.Select(key => IsLiveAsync(key.Key)))))
                if (!isLive) dead.Add(key.Key);
        }
        var next = ListPlace.Past(merged, keys.First, keys.Last);
        return new ListReply(request.Id, [.. merged.Keys.Select(key => key.Key).Except(dead)], next)
        { MayBeStale = quorum.MayBeStale };
    }

    private async Task<bool> IsLiveAsync(StorageKey key)
    {
        var sets = await Task.WhenAll(quorum.Senders.Select(replica => ReplicaReads.ReadAsync(replica, key, null, timeout)));
        if (sets.Any(set => set is null)) throw new StoreException($"a replica cannot read the key {key}");
        var merged = sets.OfType<VersionSet>().Aggregate(VersionSet.Empty, (all, set) => all.Merge(set, conflicts));
        return !merged.IsGone(nowMs);
    }
}
