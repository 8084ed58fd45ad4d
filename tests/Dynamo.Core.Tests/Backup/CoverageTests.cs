using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Tests.Backup;

public sealed class CoverageTests
{
    private static readonly NodeId[] Nodes = [.. Enumerable.Range(1, 5).Select(i => new NodeId($"n{i}"))];

    // Partition 0 is on n1, n2, n3, and partition 1 on n3, n4, n5.
    private static readonly HashRing Ring = new(1, [[.. Nodes[..3]], [.. Nodes[2..]]]);
    private static readonly ClusterState State = Nodes
        .Aggregate(ClusterState.Empty, (all, n) => all.With(new Member(n, new NodeAddress("h", 1), 1, MemberStatus.Up, "", 1)))
        .With(RingVersion.Founding(Ring));

    /// <summary>One letter per node: '.' intact, 'm' missing, 'i' incomplete, 'h' damaged hints, 'e' empty, without a ring.</summary>
    [Theory]
    [InlineData(2, 2, ".....", "")]
    [InlineData(2, 2, "m....", "")]
    [InlineData(2, 2, "m.m..", "0 1")]
    [InlineData(1, 2, "m....", "0 1")]
    [InlineData(2, 1, "m....", "0 1")]
    [InlineData(3, 3, "m.m..", "")]
    [InlineData(3, 3, "mmm..", "0 1")]
    [InlineData(2, 2, "i...i", "")]
    [InlineData(2, 2, "ii...", "0")]
    [InlineData(2, 2, "i...m", "0")]
    [InlineData(2, 2, "e...m", "0")]
    [InlineData(2, 1, "i....", "0")]
    [InlineData(2, 2, "h...i", "1")]
    public void A_partition_is_covered_while_fewer_than_W_nodes_are_missing_or_incomplete(
        int w, int wOfLogs, string nodes, string uncovered)
    {
        var state = State.With("logs", new BucketEntry(1, Options(3, wOfLogs)));
        Assert.Equal(uncovered, string.Join(' ', new Coverage(state, Options(3, w), Read(state, nodes, w)).Uncovered));
    }

    [Theory]
    [InlineData("i....", false)]
    [InlineData("im...", true)]
    public void An_incomplete_replica_is_copied_only_as_a_last_resort(string nodes, bool isCopied) =>
        Assert.Equal(isCopied, new Coverage(State, Options(3, 2), Read(State, nodes)).Sources(0).Contains(Nodes[0]));

    [Theory]
    [InlineData(".....", 0)]
    [InlineData("m....", 2)]
    public void While_any_node_knows_of_a_change_of_N_every_node_is_needed(string nodes, int uncovered)
    {
        var before = State.With("logs", new BucketEntry(1, Options(1, 1)));
        var after = State.With("logs", new BucketEntry(2, Options(3, 2)));
        var view = new ClusterView(Nodes[1], BucketMove.Track(before, after, Nodes[1], Options(3, 2)), []);
        var read = Read(after, nodes);
        read[Nodes[1]] = ReplicaCoverage.Of(view, Options(3, 2));
        Assert.Equal(uncovered, new Coverage(after, Options(3, 2), read).Uncovered.Count());
    }

    [Fact]
    public void A_node_that_was_never_staged_is_not_missing()
    {
        var newcomer = new Member(new NodeId("n6"), new NodeAddress("h", 1), 1, MemberStatus.Joining, "", 1);
        var state = State.With(newcomer);
        Assert.Empty(new Coverage(state, Options(3, 2), Read(state, "m....")).Uncovered);
        var staged = state.Stage(newcomer.Id, ChangeKind.Join);
        Assert.NotEmpty(new Coverage(staged, Options(3, 2), Read(staged, "m....")).Uncovered);
    }

    [Fact]
    public void A_receiver_counts_only_if_it_had_the_partition_at_its_own_snapshot()
    {
        var (from, to) = (new HashRing(1, [[Nodes[0]]]), new HashRing(2, [[Nodes[1]]]));
        var moving = State.With(new RingVersion(from, to, 1, State.Ring.Standings));
        var moved = moving.Received(Nodes[1], 0, 2, 1);
        var read = Nodes.ToDictionary(n => n, n => ReplicaCoverage.Of(new(n, moved, []), Options(1, 1)));
        Assert.Empty(new Coverage(moving, Options(1, 1), read).Uncovered);
        read[Nodes[1]] = ReplicaCoverage.Of(new(Nodes[1], moving, []), Options(1, 1));
        Assert.Equal([0], new Coverage(moving, Options(1, 1), read).Uncovered);
    }

    private static BucketOptions Options(int n, int w) => new(new QuorumRules(n, 1, w), ConflictMode.Siblings, 20);

    private static Dictionary<NodeId, ReplicaCoverage> Read(ClusterState state, string nodes, int w = 2) =>
        Nodes.Zip(nodes).Where(n => n.Second != 'm').ToDictionary(n => n.First, n =>
            ReplicaCoverage.Of(new(n.First, n.Second == 'e' ? ClusterState.Empty : state, []), Options(3, w)) with
            {
                Incomplete = n.Second is 'i' or 'e' ? PartitionSet.Of([3]) : PartitionSet.Empty,
                HasDamagedHints = n.Second == 'h',
            });
}
