using System.Collections.Immutable;
using System.IO.Hashing;
using System.Runtime.InteropServices;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Feeds;

/// <summary>The partitions for which one member's feed index counts, by its own view.</summary>
/// <param name="Layout">The <see cref="FeedLayout.Id"/> of that view.</param>
/// <param name="Serves">The member is a primary, and has no gap.</param>
/// <param name="Receives">The member has no gap, and takes the writes as an incoming owner.</param>
internal sealed record FeedShare(ulong Layout, PartitionSet Serves, PartitionSet Receives)
{
    public static readonly FeedShare None = new(0, PartitionSet.Empty, PartitionSet.Empty);

    public static FeedShare Of(ClusterView view, string bucket, BucketOptions defaults, StoreGaps gaps)
    {
        var (ring, n) = (view.Ring, view.State.OptionsOf(bucket, defaults).Quorum.N);
        var (serves, receives) = (new ulong[(ring.PartitionCount + 63) / 64], new ulong[(ring.PartitionCount + 63) / 64]);
        for (var partition = 0; partition < ring.PartitionCount; partition++)
        {
            if (!Completeness.Counts(gaps, ring.Tokens(partition).First, ring.Tokens(partition).Last)) continue;
            var replicas = Placement.For(view.State, bucket, partition, n);
            var isIncoming = view.State.Ring.IsIncoming(view.Self, partition);
            // An owner that moves forward may lack the keys that were written under a smaller N.
            var words = replicas.Holders.Contains(view.Self) && !(isIncoming && replicas.Move is not null) ? serves
                : isIncoming ? receives : null;
            words?[partition / 64] |= 1UL << (partition % 64);
        }
        return new(FeedLayout.Of(view.State, bucket, defaults).Id, PartitionSet.Of(serves), PartitionSet.Of(receives));
    }
}

/// <summary>The primaries of a bucket under one plan and one change of N. Tells which members suffice for a feed.</summary>
/// <param name="Sizes">The bucket's N, then any former ones.</param>
/// <param name="Generation">That of the bucket's last change of N.</param>
internal sealed record FeedLayout(RingVersion Ring, ImmutableArray<int> Sizes, long Generation)
{
    /// <summary>The same while partitions move, so that a round survives the reports of a plan.</summary>
    public ulong Id { get; } = HashOf([Ring.Epoch, (long)Ring.PlanId, Generation, .. Sizes.Select(n => (long)n)]);

    public static FeedLayout Of(ClusterState state, string bucket, BucketOptions defaults) => new(
        state.Ring, [state.OptionsOf(bucket, defaults).Quorum.N, .. state.OpenMoveOf(bucket)?.FormerNs ?? []],
        state.MoveOf(bucket)?.Generation ?? 0);

    /// <summary>Names a time in which the feed and its primaries stay the same; null: the ring or N is changing.</summary>
    public static ulong? TermOf(ClusterState state, string bucket, BucketOptions defaults) =>
        state.Ring is { IsSettled: true, To.IsNone: false } && state.OpenMoveOf(bucket) is null
            ? HashOf([(long)Of(state, bucket, defaults).Id, state.FeedOf(bucket).Id]) : null;

    /// <summary>
    /// A partition is covered by a majority that serves it in the new table, or by the joint quorum of its move. Either
    /// meets every majority that may hold a write.
    /// </summary>
    /// <returns>The first partition that these members do not cover; null: they cover all.</returns>
    public (int Partition, int Needed, int Had)? FirstUncovered(IReadOnlyDictionary<NodeId, FeedShare> members)
    {
        for (var partition = 0; partition < Ring.To.PartitionCount; partition++)
        {
            foreach (var n in Sizes)
            {
                var (needed, had) = Count(Ring.To, partition, n, isJoint: false);
                var isCovered = had >= needed || (!Ring.From.IsNone
                    && IsMet(Count(Ring.From, partition, n, isJoint: false))
                    && IsMet(Count(Ring.To, partition, n, isJoint: true)));
                if (!isCovered) return (partition, needed, had);
            }
        }
        return null;

        static bool IsMet((int Needed, int Had) group) => group.Had >= group.Needed;

        (int Needed, int Had) Count(HashRing table, int partition, int n, bool isJoint)
        {
            var had = 0;
            var primaries = table.Primaries(partition, n);
            foreach (var node in primaries)
            {
                if (members.GetValueOrDefault(node) is not { } share || share.Layout != Id) continue;
                if (share.Serves.Contains(partition) || (isJoint && share.Receives.Contains(partition))) had++;
            }
            return (QuorumRules.Majority(primaries.Length), had);
        }
    }

    private static ulong HashOf(ReadOnlySpan<long> numbers) => XxHash3.HashToUInt64(MemoryMarshal.AsBytes(numbers));
}
