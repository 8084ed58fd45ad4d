using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Disasters;

/// <summary>The real rules of a ring's recovery, in every interleaving of gossip and rounds on three nodes.</summary>
public sealed class RingRecoveryModelTests
{
    private const long NowMs = 1_000_000;
    private static readonly NodeId A = new("a"), B = new("b"), C = new("c"), D = new("d");
    private static readonly NodeId[] Nodes = [A, B, C];
    private static readonly ClusterState Snapshot = Founded(Nodes);

    public enum Disk { Copy, Empty, Running }

    [Theory]
    [InlineData(Disk.Copy, Disk.Copy, Disk.Copy, true)]
    [InlineData(Disk.Empty, Disk.Copy, Disk.Empty, true)]
    [InlineData(Disk.Empty, Disk.Empty, Disk.Empty, false)]
    [InlineData(Disk.Copy, Disk.Running, Disk.Running, false)]
    [InlineData(Disk.Copy, Disk.Copy, Disk.Running, false)]
    [InlineData(Disk.Copy, Disk.Empty, Disk.Running, false)]
    public void The_epoch_rises_only_if_every_member_is_a_copy_or_empty(Disk a, Disk b, Disk c, bool rises)
    {
        ImmutableArray<Node> start = [new(A, a, Snapshot), new(B, b, Snapshot), new(C, c, Snapshot)];
        var (seen, open) = (new HashSet<string>(), new Stack<ImmutableArray<Node>>([start]));
        var ends = new HashSet<bool>();
        while (open.TryPop(out var world))
        {
            var changed = Steps(world).Where(next => string.Concat(next) != string.Concat(world)).ToArray();
            if (changed is []) ends.UnionWith(world.Select(node => node.State.Ring.Epoch >= NowMs));
            Assert.True(rises || world.All(node => node.State.Ring.Epoch == 1));
            foreach (var next in changed.Where(next => seen.Add(string.Concat(next)))) open.Push(next);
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

        Assert.False(RingRecovery.Undoes(recovered, Snapshot));
        Assert.False(RingRecovery.Undoes(recovered, rival));
        Assert.False(RingRecovery.Undoes(Recovered(Snapshot, NowMs + 1), recovered));
        Assert.True(RingRecovery.Undoes(recovered, Replaced(Snapshot, B, D)));
        Assert.True(RingRecovery.Undoes(Recovered(Founded(A)), Replaced(Founded(A), A, D)));
    }

    [Fact]
    public void A_second_recovery_sorts_above_the_first_whatever_the_clock_says()
    {
        var first = Recovered(Snapshot);

        Assert.Equal(first.Ring.Epoch + 1, Recovered(first, nowMs: 5).Ring.Epoch);
    }

    private static IEnumerable<ImmutableArray<Node>> Steps(ImmutableArray<Node> world)
    {
        foreach (var (i, node) in world.Index())
        {
            var enrols = !node.HasEnrolled
                && (node.Disk == Disk.Copy || (node.Disk == Disk.Empty && RingRecovery.IsPending(node.State)));
            var state = enrols ? RingRecovery.Enrol(node.State, [node.Id], NowMs) : node.State;
            state = RingRecovery.Advance(state, node.Id, node.Met.Contains);
            yield return world.SetItem(i, node with { State = state, HasEnrolled = node.HasEnrolled || enrols });
            foreach (var peer in world.Remove(node))
            {
                // Only the first member's meetings decide anything.
                var met = node.Id == A ? node.Met.Add(peer.Id) : node.Met;
                yield return world.SetItem(i, node with { State = Merge(node.State, node.Id, peer.Id, peer.State), Met = met });
            }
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

    private static ClusterState Founded(params NodeId[] founders) => founders.Aggregate(
        ClusterState.Empty.With(new ClusterHeader(FeatureLevel.V0100, 1))
            .With(RingVersion.Founding(HashRing.Founding(founders, 2, replicas: 3))),
        (state, node) => state.With(MemberOf(node)));

    private static Member MemberOf(NodeId node) => new(node, new(node.Name, 1), 1, MemberStatus.Joining, "", 1);

    private sealed record Node(NodeId Id, Disk Disk, ClusterState State, bool HasEnrolled = false)
    {
        public ImmutableSortedSet<NodeId> Met { get; init; } = [];

        public override string ToString() => $"{State.Entries.Hash} {State.Ring.Epoch} {HasEnrolled} {string.Concat(Met)};";
    }
}
