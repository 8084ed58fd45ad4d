using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Tampers with the gossip that a node receives about members, losses and recoveries.</summary>
internal static class MemberMutations
{
    public static object Apply(WireMutation mutation, object message) => (mutation, message) switch
    {
        (_, GossipDelta delta) => delta with { Difference = Apply(mutation, delta.Difference) },
        (WireMutation.RemovalsDiscardMoves, ClusterDirectory { State: var state } directory) =>
            directory with { State = state with { Header = state.Header with { Level = FeatureLevel.V0100 } } },
        _ => message,
    };

    private static ClusterState Apply(WireMutation mutation, ClusterState difference) => mutation switch
    {
        WireMutation.SmallRingsUnmarked => difference with { Ring = Unmarked(difference.Ring) },
        WireMutation.RemovedNodesSeemLeft => AsLeft(difference),
        WireMutation.RemovalsHideLosses => AsLeft(difference) with
        {
            Entries = difference.Entries.All(EntryTag.PossibleLoss).Aggregate(
                difference.Entries, (entries, cause) => entries.WithFlag(EntryTag.PossibleLoss, cause.Name, isOn: false)),
        },
        WireMutation.RecoveriesNotSpread => difference with { Entries = difference.Entries.Without(EntryTag.Recovering) },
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
