using Dynamo.Client;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Clocks;

/// <summary>One of three clocks is an hour off. Its node coordinates some keys and is a replica of the rest.</summary>
[Trait("Kind", "Seeded")]
public sealed class WrongClockTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(30);

    [Theory]
    [InlineData(1, true)]
    [InlineData(1, false)]
    [InlineData(-1, true)]
    [InlineData(-1, false)]
    [Trait("Level", "Soak")]
    public void Values_live_as_long_as_their_ttl(int hours, bool atBoot)
    {
        Assert.All(Simulation.FewSeeds(1), seed => Assert.Empty(Faults(seed, hours, atBoot, WireMutation.None)));
        Assert.NotEmpty(Faults(1, hours, atBoot, WireMutation.OwnClockTrusted));
    }

    [Fact]
    public void A_wrongly_buried_copy_is_reported_and_healed_by_a_get()
    {
        var world = new SimWorld(1, keepLog: false);
        using var cluster = new SimCluster(world, new SimOptions(Nodes: 3));
        var (client, admin) = (cluster.Client("c1", resendsPuts: false), cluster.Admin("operator"));
        world.RunFor(TimeSpan.FromSeconds(5));
        var key = Put(cluster, client, "key", Long)[0];
        var (stored, ring) = (StorageKey.Of(key), cluster.State.Ring.Serving);
        var first = cluster.Nodes.Single(n => n.Id == ring.Walk(ring.PartitionOf(stored.Token))[0]);
        cluster.Run(first.Engine!.WriteAsync([new BuryExpired(new RecordKey(stored), long.MaxValue)]), Limit);

        Assert.Equal((1, false), Compare());
        Assert.True(cluster.Run(client.GetAsync(key, new RequestSettings(R: 2)), Limit).IsFound);
        world.RunFor(TimeSpan.FromSeconds(1));
        Assert.Equal((0, true), Compare());

        (long, bool) Compare() => (
            cluster.Run(admin.VerifyAsync(first.Address, Limit), Limit).Differing,
            cluster.Run(admin.ExplainAsync(first.Address, key, Limit), Limit).AreReplicasEqual);
    }

    private static List<string> Faults(int seed, int hours, bool atBoot, WireMutation mutation) => OwnThread.Run(() =>
    {
        var world = new SimWorld(seed, keepLog: false) { Mutation = mutation };
        using var cluster = new SimCluster(world, new SimOptions(Nodes: 3));
        var (client, wrong) = (cluster.Client("c1", resendsPuts: false), cluster.Nodes[2]);
        var faults = new List<string>();
        world.RunFor(TimeSpan.FromSeconds(5));
        var living = Put(cluster, client, "before", Long);
        wrong.Process.ClockSkew = TimeSpan.FromHours(hours);
        if (atBoot)
        {
            foreach (var node in cluster.Nodes) cluster.Kill(node, losesTail: false);
            cluster.Start(wrong);
            world.RunFor(TimeSpan.FromSeconds(6));
            JudgeStores();
            foreach (var node in cluster.Nodes.Take(2)) cluster.Start(node);
            world.RunFor(TimeSpan.FromSeconds(5));
        }
        living = [.. living, .. Put(cluster, client, "at-once", Long)];
        JudgeGets(living, isFound: true);
        world.RunFor(TimeSpan.FromSeconds(5));
        living = [.. living, .. Put(cluster, client, "later", Long)];
        var brief = Put(cluster, client, "brief", TimeSpan.FromSeconds(2));
        world.RunFor(TimeSpan.FromSeconds(3));
        JudgeStores();
        JudgeGets(living, isFound: true);
        JudgeGets(brief, isFound: false);
        return faults;

        void JudgeStores() => faults.AddRange(
            from node in cluster.Nodes
            from key in living
            where node.Process.IsAlive
            where node.Engine!.Read(new RecordKey(StorageKey.Of(key))).Versions.IsGone(world.TrueTimeMs)
            select $"{key} is gone on {node.Id}");

        void JudgeGets(string[] keys, bool isFound) => faults.AddRange(
            from key in keys
            where cluster.Run(client.GetAsync(key, new RequestSettings(R: 2)), Limit).IsFound != isFound
            select $"{key} is {(isFound ? "not" : "still")} found");
    });

    private static string[] Put(SimCluster cluster, DynamoClient client, string prefix, TimeSpan ttl)
    {
        string[] keys = [.. Enumerable.Range(0, 12).Select(i => $"{prefix}-{i}")];
        var settings = new RequestSettings(W: 3, Ttl: ttl);
        foreach (var key in keys) cluster.Run(client.PutAsync(key, new byte[1], DynamoContext.None, settings), Limit);
        return keys;
    }
}
