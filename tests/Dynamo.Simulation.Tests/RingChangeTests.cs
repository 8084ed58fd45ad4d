using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests;

/// <summary>Nodes join, leave and are replaced during faults.</summary>
public sealed class RingChangeTests(ITestOutputHelper output) : Judging(output)
{
    [Fact]
    public void While_nodes_join_leave_and_are_replaced_nothing_acknowledged_is_lost() =>
        AssertReached(Judged("changes-ring").Sum(r => r.RingChanges));

    [Fact]
    public void Strict_quorums_overlap_while_nodes_disagree_on_whether_a_partition_has_moved() =>
        AssertReached(Judged("stale-rings").Sum(r => r.RingChanges));

    [Theory]
    [InlineData("backups")]
    [InlineData("restores")]
    public void Backups_and_restores_keep_their_promises_while_the_ring_changes(string scenario) =>
        AssertReached(Judged(scenario).Sum(r => r.RingChanges));

    [Fact]
    public void Nothing_deleted_comes_back_while_nodes_join_and_leave_before_its_reaping() =>
        AssertReached(Judged("reaps-and-changes-ring").Sum(r => r.RingChanges));
}
