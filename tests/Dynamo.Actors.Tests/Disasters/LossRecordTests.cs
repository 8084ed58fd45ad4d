using Akka.Event;
using Dynamo.Actors.Disasters;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Memory;

namespace Dynamo.Actors.Tests.Disasters;

public sealed class LossRecordTests
{
    [Fact]
    public async Task Losses_keep_their_tokens_through_a_split_that_happens_while_the_node_is_down()
    {
        using var engine = new MemoryEngine(new StoreId(1));
        var before = new LossRecord(new("n1"), engine, NoLogger.Instance);
        before.Use(StateOf(partitions: 4));
        await before.AddAsync(partition: 1, count: 4, n: 2);

        var after = new LossRecord(new("n1"), engine, NoLogger.Instance);
        after.Use(StateOf(partitions: 8));
        // A refill that began before the split.
        await after.AddAsync(partition: 3, count: 4, n: 3);

        Assert.Equal([(2, 2), (3, 2), (6, 3), (7, 3)], after.UpToN.Select(loss => (loss.Key, loss.Value)));
        Assert.Equal(PartitionSet.Empty.Add(1).Add(3), after.PartitionsOf(count: 4));
    }

    private static ClusterState StateOf(int partitions) => ClusterState.Empty.With(new ClusterHeader(FeatureLevel.V080))
        .With(RingVersion.Founding(HashRing.Founding([new NodeId("n1")], partitions, replicas: 1)));
}
