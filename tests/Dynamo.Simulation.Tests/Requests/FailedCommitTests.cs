using System.Text;
using Dynamo.Client;
using Dynamo.Core.Ring;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Requests;

/// <summary>A coordinator's commit fails after the other replicas have its dot. Then the coordinator writes again.</summary>
public sealed class FailedCommitTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public void Both_writes_survive() => Assert.Empty(KeysWithLostWrites(StorageMutation.None));

    [Fact]
    public void A_store_that_keeps_its_id_loses_one() =>
        Assert.NotEmpty(KeysWithLostWrites(StorageMutation.KeepsIdAfterFailedCommit));

    private static List<string> KeysWithLostWrites(StorageMutation mutation)
    {
        var world = new SimWorld(1, keepLog: false);
        var options = new SimOptions(Nodes: 3, Overrides: "dynamo.anti-entropy.interval = 60s\n") { Mutation = mutation };
        using var cluster = new SimCluster(world, options);
        var client = cluster.Client("c1", resendsPuts: false);
        world.RunFor(TimeSpan.FromSeconds(5));
        return [.. Enumerable.Range(0, 12).Select(i => $"key-{i}").Where(LosesAWrite)];

        bool LosesAWrite(string key)
        {
            var ring = cluster.State.Ring.Serving;
            var disk = cluster.Nodes.Single(n => n.Id == ring.Walk(ring.PartitionOf(StorageKey.Of(key).Token))[0]).Disk;
            string[] values = ["1", "2", "3"];
            foreach (var value in values)
            {
                disk.IsFull = value == "2";
                world.RunFor(TimeSpan.FromMilliseconds(300));
                cluster.Run(client.PutAsync(key, Encoding.UTF8.GetBytes(value), DynamoContext.None), Limit);
                world.RunFor(TimeSpan.FromMilliseconds(50));
            }
            var got = cluster.Run(client.GetAsync(key, new RequestSettings(R: 3)), Limit);
            return !got.Values.Select(value => Encoding.UTF8.GetString(value.Span)).Order().SequenceEqual(values);
        }
    }
}
