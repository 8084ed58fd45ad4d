using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests.Members;

/// <summary>Nodes join, leave and are replaced during faults.</summary>
[Trait("Level", "Soak")]
public sealed class RingChangeTests(ITestOutputHelper output) : Judging(output)
{
    [Fact]
    public void While_nodes_join_leave_and_are_replaced_nothing_acknowledged_is_lost() =>
        AssertReached("changes-ring", r => r.RingChanges > 0);

    [Fact]
    public void Strict_quorums_overlap_while_nodes_disagree_on_whether_a_partition_has_moved() =>
        AssertReached("stale-rings", r => r.RingChanges > 0);

    [Theory]
    [InlineData("backups")]
    [InlineData("restores")]
    [InlineData("points")]
    [InlineData("points-of-all-keys")]
    public void Backups_and_restores_keep_their_promises_while_the_ring_changes(string scenario) =>
        AssertReached(scenario, r => r.RingChanges > 0);

    [Fact]
    public void Nothing_deleted_comes_back_while_nodes_join_and_leave_before_its_reaping() =>
        AssertReached("reaps-and-changes-ring", r => r.RingChanges > 0);
}
