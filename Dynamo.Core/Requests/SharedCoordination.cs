using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Requests;

/// <summary>
/// Which puts can share one <see cref="PutCoordination"/>: those for which it would decide the same (docs/decisions/requests.md). When that ends, each goes on
/// with <see cref="PutCoordination.CopyFor"/>.
/// </summary>
public static class SharedCoordination
{
    /// <summary>Whether puts of the partition are simple enough: this node mints them, all participants are primaries, and no stamp can lose to another.</summary>
    public static bool MayBegin(int partition, BucketOptions bucket, ClusterView view)
    {
        var participants = view.ParticipantsOf(partition, bucket.Quorum.N).Participants;
        foreach (var participant in participants)
            if (!participant.IsPrimary) return false;
        return participants[0].Node == view.Self && bucket.Conflicts == ConflictMode.Siblings;
    }

    /// <summary>Whether puts of both partitions go to the same nodes, coming owners included. A view of a large cluster may deny it for some that do.</summary>
    public static bool GoAlike(int partition, int other, int n, ClusterView view)
    {
        if (view.ParticipantsOf(partition, n).Participants != view.ParticipantsOf(other, n).Participants) return false;
        var ring = view.State.Ring;
        var incoming = ring.Incoming(partition);
        if (!incoming.AsSpan().SequenceEqual(ring.Incoming(other).AsSpan())) return false;
        foreach (var node in incoming)
            if (ring.To.IsPrimary(node, partition, n) != ring.To.IsPrimary(node, other, n)) return false;
        return true;
    }

    /// <summary>Whether the own store took all writes, and none calls for a warning.</summary>
    public static bool AreTakenAlike(ReadOnlySpan<Applied> all, BucketOptions bucket)
    {
        foreach (var applied in all)
            if (applied.Minted is null || applied.Versions.SiblingCount > bucket.WarnSiblings) return false;
        return true;
    }
}
