using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.Tests.Membership;

/// <summary>Whether n1 may stop. Every node owns the one partition.</summary>
public sealed class StopRuleTests
{
    [Theory]
    [InlineData(2, 2, false, "up up", "")]
    [InlineData(2, 2, false, "up down", "n3 is down")]
    [InlineData(2, 2, false, "refilling up", "n2 is refilling")]
    [InlineData(2, 2, false, "full refilling", "n2 refuses writes; n3 is refilling")]
    [InlineData(2, 2, false, "hung up", "n2 has a disk that hangs")]
    [InlineData(2, 1, false, "hung up", "")] // It still serves gets.
    [InlineData(1, 1, false, "up down", "")]
    [InlineData(3, 3, false, "up up up down", "")]
    [InlineData(3, 1, false, "up up", "")] // Waiting cannot help a quorum that needs every replica.
    [InlineData(1, 1, false, "", "")]
    [InlineData(1, 1, true, "up refilling", "n3 is refilling")]
    [InlineData(1, 1, true, "", "n1 holds the only copy of some keys in memory")]
    public void The_others_must_make_the_quorums(int r, int w, bool isVolatile, string others, string obstacles) =>
        Assert.Equal(obstacles, string.Join("; ", RuleOf(r, w, others).Obstacles(Stopping(hints: 0, "n1"), isVolatile)));

    [Theory]
    [InlineData(2, 2, "up up", "n1 and n2 hold replicas of the same partition")]
    [InlineData(1, 1, "up up", "")]
    [InlineData(3, 3, "up up up up", "")]
    [InlineData(3, 3, "up up up down", "n5 is down")]
    public void Nodes_that_stop_together_count_for_none_of_each_other(int r, int w, string others, string obstacles) =>
        Assert.Equal(obstacles, string.Join("; ", RuleOf(r, w, others).Obstacles(Stopping(0, "n1", "n2"), isVolatile: false)));

    [Fact]
    public void Hints_keep_only_a_node_that_would_lose_them()
    {
        var rule = RuleOf(2, 2, "up up");
        Assert.Empty(rule.Obstacles(Stopping(hints: 3, "n1"), isVolatile: false));
        Assert.Equal(["n1 holds 3 hints in memory"], rule.Obstacles(Stopping(hints: 3, "n1"), isVolatile: true));
    }

    private static Dictionary<NodeId, long> Stopping(long hints, params string[] nodes) =>
        nodes.ToDictionary(name => new NodeId(name), _ => hints);

    private static StopRule RuleOf(int r, int w, string others)
    {
        var members = others.Split(' ', StringSplitOptions.RemoveEmptyEntries).Index().ToDictionary(
            other => new NodeId($"n{other.Index + 2}"),
            other => other.Item == "down" ? ReplicaHealth.Absent("is down")
                : new(null, other.Item == "full", other.Item == "refilling" ? StoreGaps.OfNewStore : StoreGaps.None)
                {
                    HasHungDisk = other.Item == "hung",
                });
        var ring = RingVersion.Founding(new HashRing(1, [[new NodeId("n1"), .. members.Keys]]));
        return new StopRule(ClusterState.Empty.With(ring), BucketOptions.Default with { Quorum = new(members.Count + 1, r, w) }, members);
    }
}
