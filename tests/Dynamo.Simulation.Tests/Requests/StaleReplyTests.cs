using Dynamo.Client;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Requests;

/// <summary>A replica's disk stalls while the coordinator restarts, so its replies reach the next process.</summary>
[Trait("Kind", "Seeded")]
public sealed class StaleReplyTests
{
    private const int Puts = 10;
    private const string Settings = """
        dynamo { request.replica-timeout = 25s, request.timeout = 30s, anti-entropy.interval = 60s }

        """;

    private static readonly RequestSettings OnBoth = new(W: 2, DW: 2, Timeout: TimeSpan.FromSeconds(30));

    [Fact]
    public void An_acknowledged_put_is_on_the_replica() =>
        Assert.All(Simulation.FewSeeds(2), seed => Assert.Equal(0, FalseAcks(seed, WireMutation.None)));

    [Fact]
    public void Repeated_reply_addresses_are_caught() =>
        Assert.Contains(Enumerable.Range(1, 5), seed => FalseAcks(seed, WireMutation.ReplyAddressesRepeat) > 0);

    private static int FalseAcks(int seed, WireMutation mutation) => OwnThread.Run(() =>
    {
        var world = new SimWorld(seed, keepLog: false) { Mutation = mutation };
        using var cluster = new SimCluster(
            world, new SimOptions(Nodes: 2, Overrides: Settings) { Grace = TimeSpan.FromSeconds(60) });
        var (coordinator, replica) = (cluster.Nodes[0], cluster.Nodes[1]);
        world.RunFor(TimeSpan.FromSeconds(5));
        var ring = cluster.State.Ring.Serving;
        var keys = Enumerable.Range(0, 1000).Select(i => $"key-{i}")
            .Where(key => ring.Walk(ring.PartitionOf(StorageKey.Of(key).Token))[0] == coordinator.Id).ToArray();
        var (acks, falseAcks) = (0, 0);

        RestartAndPut("c1", keys[..Puts]);
        RestartAndPut("c2", keys[Puts..(2 * Puts)]);
        replica.Disk.Stall = TimeSpan.FromMilliseconds(200);
        world.RunFor(TimeSpan.FromSeconds(30));
        Assert.NotEqual(0, acks);
        return falseAcks;

        void RestartAndPut(string name, string[] some)
        {
            cluster.Kill(coordinator, losesTail: false);
            cluster.Start(coordinator);
            world.RunFor(TimeSpan.FromSeconds(4));
            var client = cluster.Client(name, resendsPuts: false);
            world.RunFor(TimeSpan.FromSeconds(1));
            replica.Disk.Stall = TimeSpan.FromSeconds(8);
            foreach (var key in some)
            {
                _ = PutAsync(client, key);
                world.RunFor(TimeSpan.FromMilliseconds(50));
            }
        }

        async Task PutAsync(DynamoClient client, string key)
        {
            await client.PutAsync(key, "v"u8.ToArray(), DynamoContext.None, OnBoth);
            acks++;
            if (replica.Engine!.Read(new RecordKey(StorageKey.Of(key))).Versions.IsEmpty) falseAcks++;
        }
    });
}
