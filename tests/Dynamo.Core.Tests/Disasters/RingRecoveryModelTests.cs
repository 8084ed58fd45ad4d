using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Disasters;

/// <summary>The real rules of a ring's recovery, in every interleaving of gossip and rounds on three nodes.</summary>
[Trait("Level", "Gate")]
public sealed class RingRecoveryModelTests
{
    private const long NowMs = ModelNode.NowMs;
    private static readonly NodeId A = new("a"), B = new("b"), C = new("c"), D = new("d");
    private static readonly NodeId[] Nodes = [A, B, C];
    private static readonly ClusterState Snapshot = Founded(Nodes);

    /// <summary>A first store and a refilled one both run in the process that found them empty.</summary>
    public enum Disk { Copy, Empty, Running, First, Refilled }

    [Theory]
    [InlineData(Disk.Copy, Disk.Copy, Disk.Copy, true)]
    [InlineData(Disk.Empty, Disk.Copy, Disk.Empty, true)]
    [InlineData(Disk.Empty, Disk.Empty, Disk.Empty, false)]
    [InlineData(Disk.Copy, Disk.Running, Disk.Running, false)]
    [InlineData(Disk.Copy, Disk.First, Disk.Refilled, false)]
    [InlineData(Disk.Copy, Disk.Copy, Disk.Running, false)]
    [InlineData(Disk.Copy, Disk.Empty, Disk.Running, false)]
    public void The_epoch_rises_only_if_every_member_is_a_copy_or_empty(Disk a, Disk b, Disk c, bool rises)
    {
        var ends = new HashSet<bool>();
        foreach (var world in ModelNode.Search([Boot(A, a), Boot(B, b), Boot(C, c)], Steps))
        {
            Assert.True(rises || world.All(node => node.State.Ring.Epoch == 1));
            var key = ModelNode.KeyOf(world);
            if (Steps(world).All(next => key.Equals(ModelNode.KeyOf(next))))
                ends.UnionWith(world.Select(node => node.State.Ring.Epoch >= NowMs));
        }

        Assert.Equal([rises], ends);
    }

    [Fact]
    public void A_node_that_has_left_in_the_lost_history_cannot_say_so_outside_an_exchange()
    {
        var refutation = ClusterState.Empty.With(Snapshot.Members[B] with { Status = MemberStatus.Left });

        Assert.Empty(RingRecovery.Align(Recovered(Snapshot), A, refutation).Difference.Members);
        Assert.Single(RingRecovery.Align(Snapshot, A, refutation).Difference.Members);
    }

    [Fact]
    public void A_disk_of_the_lost_history_gives_neither_its_ring_nor_its_members()
    {
        var (recovered, original) = (Recovered(Snapshot), Replaced(Snapshot, B, D));

        var running = Merge(recovered, C, A, original);
        var returned = Merge(original, A, C, recovered);

        Assert.Equal(recovered.Ring, running.Ring);
        Assert.Equal(recovered.Members, running.Members);
        Assert.Equal(recovered.Ring, returned.Ring);
        Assert.Equal(recovered.Members, returned.Members);
        Assert.Equal(MemberStatus.Joining, Merge(original, D, C, recovered).Members[D].Status);
        Assert.Equal(recovered.Ring, Merge(original, A, B, RingRecovery.Proof(recovered)!).Ring);
    }

    [Fact]
    public void Only_a_plan_that_was_carried_out_stands_against_a_recovery()
    {
        var staged = Staging.Stage(Snapshot.With(MemberOf(D)), D, ChangeKind.Join, null);
        var rival = RingPlan.Of(staged, BucketOptions.Default, _ => true).Commit(staged, A, _ => true);
        var recovered = Recovered(Snapshot);

        Assert.False(Undoes(recovered, Snapshot));
        Assert.False(Undoes(recovered, rival));
        Assert.False(Undoes(Recovered(Snapshot, NowMs + 1), recovered));
        Assert.True(Undoes(recovered, Replaced(Snapshot, B, D)));
        Assert.True(Undoes(Recovered(Founded(A)), Replaced(Founded(A), A, D)));
    }

    [Fact]
    public void A_second_recovery_sorts_above_the_first_whatever_the_clock_says()
    {
        var first = Recovered(Snapshot);

        Assert.Equal(first.Ring.Epoch + 1, Recovered(first, nowMs: 5).Ring.Epoch);
    }

    private static bool Undoes(ClusterState theirs, ClusterState state) =>
        RingRecovery.Of(theirs).Undoes(RingRecovery.LastPlanOf(state));

    private static ModelNode Boot(NodeId id, Disk disk)
    {
        var blank = ModelNode.Boot(id, ClusterState.Empty, ModelNode.Blank, rounds: 1);
        var node = disk switch
        {
            Disk.Copy => ModelNode.Boot(id, Snapshot, ModelNode.MarkedCopy, rounds: 1),
            Disk.Running => ModelNode.Boot(id, Snapshot, ModelNode.Intact, rounds: 1),
            Disk.First => blank.Change(Snapshot),
            Disk.Empty => blank.MeetFormerLife().Change(Snapshot),
            _ => blank.MeetFormerLife().Change(Snapshot).Round().Refill().Round(),
        };
        // Only the first member's meetings decide anything, so the others begin with theirs behind them.
        return id == A ? node : Nodes.Except([id]).Aggregate(node, (met, peer) => met.Receive(peer, Snapshot));
    }

    private static IEnumerable<ImmutableArray<ModelNode>> Steps(ImmutableArray<ModelNode> world)
    {
        foreach (var (i, node) in world.Index())
        {
            yield return world.SetItem(i, node.Round());
            foreach (var peer in world.RemoveAt(i)) yield return world.SetItem(i, node.Receive(peer.Id, peer.State));
        }
    }

    private static ClusterState Merge(ClusterState state, NodeId self, NodeId peer, ClusterState difference)
    {
        (state, difference) = RingRecovery.Align(state, self, difference);
        return GossipExchange.Accept(state, peer, difference);
    }

    private static ClusterState Recovered(ClusterState state, long nowMs = NowMs) =>
        RingRecovery.Advance(RingRecovery.Enrol(state, state.RingMembers, nowMs), A, _ => true);

    private static ClusterState Replaced(ClusterState state, NodeId node, NodeId by)
    {
        state = Staging.Stage(state.With(MemberOf(by)), node, ChangeKind.Replace, by);
        state = RingPlan.Of(state, BucketOptions.Default, _ => true).Commit(state, A, _ => true);
        var ring = state.Members.Keys.Aggregate(state.Ring, (known, member) => known.KnownBy(member)).With(by, 0).With(by, 1);
        return state.With(ring).With(MemberOf(node) with { Status = MemberStatus.Left });
    }

    private static ClusterState Founded(params NodeId[] founders) => ModelNode.Founded(FeatureLevel.V0100, 1, founders);

    private static Member MemberOf(NodeId node) => ModelNode.MemberOf(node);
}
