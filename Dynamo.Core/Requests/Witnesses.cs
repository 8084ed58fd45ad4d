using Dynamo.Core.Buckets;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Requests;

/// <summary>
/// Decides whether a coordinator may serve records from its own store, once R - 1 other primaries have confirmed them
/// (docs/decisions/replication.md#reading-many-records). All other reads compare the replicas key by key.
/// </summary>
internal static class Witnesses
{
    /// <returns>The other healthy primaries, the best first, and enough for the quorum. Null: it may not.</returns>
    public static List<NodeId>? Of(ClusterView view, StorageKey key, QuorumRules rules, SpareReads peers)
    {
        var state = view.State;
        if (!PageRules.AllowsReads(state, key.Bucket)) return null;
        var replicas = Placement.For(state, key, rules.N);
        if (replicas.IsChanging) return null;
        var participants = view.ParticipantsOf(replicas.Partition, rules.N).Participants;
        if (participants[0] != new Participant(view.Self, FallbackFor: null)) return null;
        var witnesses = new List<NodeId>(participants.Length - 1);
        foreach (var other in participants.AsSpan()[1..])
        {
            if (!other.IsPrimary || !view.IsHealthy(other.Node)) continue;
            var at = witnesses.Count;
            while (at > 0 && peers.RankOf(witnesses[at - 1]) > peers.RankOf(other.Node)) at--;
            witnesses.Insert(at, other.Node);
        }
        return witnesses.Count >= rules.NodesPerRead - 1 ? witnesses : null;
    }
}
