using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

/// <summary>n1 to n3 own the only partition, n4 is a former owner, and n5 has no part in it.</summary>
public sealed class HandOffsTests
{
    private static readonly NodeId[] Nodes = [Given.N1, Given.N2, Given.N3, Given.N4, new("n5")];

    [Theory]
    [InlineData(false, false, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void Handoffs_are_done_once_no_records_are_left_and_no_node_is_leaving(bool hasRecords, bool isLeaving, bool areDone)
    {
        var handOffs = Of(hasRecords, isLeaving);

        Assert.Equal(areDone, handOffs.AreDone);
        Assert.Null(handOffs.WhyStuck());
    }

    [Theory]
    [InlineData("n2", true, false, true)]
    [InlineData("n5", true, false, false)]
    [InlineData("n2", false, false, false)]
    [InlineData("n4", false, true, true)]
    public void Only_a_down_member_that_a_handoff_needs_ends_the_wait(string down, bool hasRecords, bool isLeaving, bool isStuck)
    {
        var reason = Of(hasRecords, isLeaving, silent: new(down), isKnownDown: true).WhyStuck();

        var expected = $"a handoff waits for members that are down: start {down}, and run 'dynamo admin transfers --wait'";
        Assert.Equal(isStuck ? expected : null, reason);
    }

    [Fact]
    public void A_member_that_is_up_must_report()
    {
        var handOffs = Of(hasRecords: false, isLeaving: false, silent: Given.N4);

        Assert.False(handOffs.AreDone);
        Assert.Equal([Given.N4], handOffs.Silent);
    }

    [Theory]
    [InlineData("a source", true, true)]
    [InlineData("", true, false)]
    [InlineData("a source", false, false)]
    public void A_plan_stalls_if_a_member_is_down_and_no_partition_moves(string waitsFor, bool isOneDown, bool stalls)
    {
        var state = Given.State([.. Nodes.Select((node, i) => Given.Member(node, new("127.0.0.1", 7001 + i)))]);
        var from = state.WithRing(partitions: 1, epoch: 1, Nodes[..3]).Ring.To;
        var to = state.WithRing(partitions: 1, epoch: 2, Nodes[2..]).Ring.To;
        state = state.With(new RingVersion(from, to, planId: 2, Given.StandingsOf(state)));
        var directory = new ClusterDirectory(
            "dynamo", Given.N1, state, 1, isOneDown ? [Given.N2] : [], BucketOptions.Default, new RequestLimits(1, 1));
        var transfer = new PartitionTransfer(0, Given.N4, null, 0, 0, 0, 0, TimeSpan.Zero, waitsFor);

        var reason = new HandOffs(directory, [new(Given.N4, [transfer], [])]).WhyPlanStalls();

        const string expected = "the plan waits for members that are down: start n2, and run 'dynamo admin transfers --wait'";
        Assert.Equal(stalls ? expected : null, reason);
    }

    private static HandOffs Of(bool hasRecords, bool isLeaving, NodeId? silent = null, bool isKnownDown = false)
    {
        var members = Nodes.Select((node, i) => Given.Member(
            node, new("127.0.0.1", 7001 + i), status: isLeaving && node == Given.N4 ? MemberStatus.Leaving : MemberStatus.Up));
        var state = Given.State([.. members]).WithRing(partitions: 1, epoch: 1, Nodes[..3]);
        var directory = new ClusterDirectory(
            "dynamo", Given.N1, state, 1, isKnownDown ? [silent!.Value] : [], BucketOptions.Default, new RequestLimits(1, 1));
        var handOff = new PartitionTransfer(0, Given.N4, null, 0, 0, 0, 0, TimeSpan.Zero, "its turn");
        return new(directory, [.. Nodes.Select(ReportOf)]);

        NodeTransfers ReportOf(NodeId node) =>
            node == silent ? new(node, null, null) : new(node, [], hasRecords && node == Given.N4 ? [handOff] : []);
    }
}
