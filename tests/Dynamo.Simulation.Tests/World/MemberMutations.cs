using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Actors.Membership;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Tampers with the gossip that a node receives about members, losses and recoveries.</summary>
internal static class MemberMutations
{
    public static object Apply(WireMutation mutation, object message) => (mutation, message) switch
    {
        (_, GossipDelta delta) => delta with { Difference = Apply(mutation, delta.Difference) },
        _ => message,
    };

    /// <summary>Has the node commit a removal as if no plan were in progress.</summary>
    public static object DiscardMoves(SimNode node, object commit)
    {
        if (node.State.Ring.IsSettled) return commit;
        var change = new ChangeState(state =>
        {
            var (ring, defaults) = (state.Ring, BucketOptions.Default);
            var serving = new HashRing(ring.Epoch, ring.Serving.Owners);
            var settled = state with { Ring = new RingVersion(HashRing.None, serving, ring.PlanId, ring.Standings) };
            return RingPlan.Of(settled, defaults, _ => true).Commit(settled, node.Id, _ => true);
        });
        NodePaths.GossiperAt(node.Process.System!, node.Address).Tell(change, ActorRefs.Nobody);
        return new StageChange(node.Id, ChangeKind.None, null);
    }

    private static ClusterState Apply(WireMutation mutation, ClusterState difference) => mutation switch
    {
        WireMutation.SmallRingsUnmarked => difference with { Ring = Unmarked(difference.Ring) },
        WireMutation.RemovedNodesSeemLeft => AsLeft(difference),
        WireMutation.RemovalsHideLosses => AsLeft(difference) with
        {
            Entries = difference.Entries.All(EntryTag.PossibleLoss).Aggregate(
                difference.Entries, (entries, cause) => entries.WithFlag(EntryTag.PossibleLoss, cause.Name, isOn: false)),
        },
        WireMutation.StopsUnannounced => difference with { Entries = difference.Entries.Without(EntryTag.Stopping) },
        _ => difference,
    };

    private static RingVersion Unmarked(RingVersion ring) => new(
        new HashRing(ring.From.Epoch, ring.From.Owners), ring.To, ring.PlanId, ring.Standings,
        ring.Reports.Remove(RingVersion.SmallRingMark));

    private static ClusterState AsLeft(ClusterState difference) => difference with
    {
        Members = difference.Members.ToImmutableSortedDictionary(
            member => member.Key,
            member => member.Value.Status == MemberStatus.Removed ? member.Value with { Status = MemberStatus.Left } : member.Value),
    };
}
