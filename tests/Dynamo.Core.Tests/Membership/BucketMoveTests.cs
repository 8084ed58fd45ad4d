using Dynamo.Core.Buckets;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Migration;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Tests.Membership;

public sealed class BucketMoveTests
{
    private static readonly NodeId[] Nodes = [new("a"), new("b"), new("c")];
    private static readonly BucketOptions Defaults = BucketOptions.Default;
    private static readonly ClusterState Start = ClusterState.Empty.With(RingVersion.Founding(HashRing.Founding(Nodes, 4, 3)));

    [Fact]
    public void Concurrent_changes_converge_on_a_move_that_covers_every_N_used() => Seeds.Run(300, random =>
    {
        var (states, used) = (new[] { Start, Start, Start }, new HashSet<int> { 3 });
        for (var step = 0; step < 10; step++)
        {
            var at = random.Next(3);
            var next = random.Next(2) == 0 ? WithN(states[at], random.Next(1, 6)) : states[at].Merge(states[random.Next(3)]);
            states[at] = BucketMove.Track(states[at], next, Nodes[at], Defaults);
            used.Add(next.OptionsOf("x", Defaults).Quorum.N);
        }
        for (var i = 0; i < 15; i++)
            states[i % 3] = BucketMove.Track(states[i % 3], states[i % 3].Merge(states[(i + 2) % 3]), Nodes[i % 3], Defaults);

        Assert.All(states, state => Assert.Equal(states[0], state));
        if (used.Count == 1) return;
        var move = states[0].BucketTable.LastMoves["x"];
        Assert.Equal(states[0].Buckets["x"].Options.Quorum.N, move.N);
        Assert.Equal(used.Order(), move.FormerNs.Add(move.N).Order());
        Assert.Empty(move.Unaware(states[0]));
    });

    [Fact]
    public void A_move_ends_when_all_members_have_handed_off_under_the_current_ring()
    {
        var open = Adopted(Start, WithN(Start, 1));
        Assert.NotEmpty(Reported(open, Nodes[..2]).OpenMoves);
        Assert.NotEmpty(Reported(open.With(open.Ring.Again()), Nodes).OpenMoves);
        var complete = Reported(open, Nodes);
        Assert.Empty(Adopted(open, open.Merge(complete)).OpenMoves);
        Assert.Empty(Adopted(complete, complete.Merge(open)).OpenMoves);

        static ClusterState Reported(ClusterState state, NodeId[] nodes) =>
            Adopted(state, state.With("x", nodes.Aggregate(state.BucketTable.LastMoves["x"], (move, node) => move.With(node, 1))));
    }

    [Fact]
    public void Moves_are_gossiped_with_their_buckets() => Assert.Single(
        GossipDigest.Difference(Adopted(Start, WithN(Start, 1)), GossipDigest.MarksOf(Start)).BucketTable.LastMoves);

    [Fact]
    public void The_format_is_stable()
    {
        var (state, to) = (Adopted(Start, WithN(Start, 1)), new ByteWriter());
        MoveCodec.Write(to, state);
        Assert.Equal("0101780101010301016100", Convert.ToHexString(to.Written));
        var from = new ByteReader(to.ToArray());
        Assert.Equal(state.MoveOf("x"), MoveCodec.ReadInto(WithN(Start, 1), ref from).MoveOf("x"));
    }

    [Fact]
    public void A_change_that_a_store_of_0_5_0_has_saved_continues()
    {
        byte[] saved = [1, 1, (byte)'x', 1, 5];
        var from = new ByteReader(saved);
        var state = StateMigration.ReadResizesInto(WithN(Start, 2), Defaults, ref from);
        Assert.Equal([1, 5], Adopted(state, state).BucketTable.LastMoves["x"].FormerNs.ToArray());
    }

    private static ClusterState Adopted(ClusterState before, ClusterState state) =>
        BucketMove.Track(before, state, Nodes[0], Defaults);

    private static ClusterState WithN(ClusterState state, int n) => state.With(
        "x", new BucketEntry((state.Buckets.GetValueOrDefault("x")?.Version ?? 0) + 1, Defaults with { Quorum = new(n, 1, 1) }));
}
