using Dynamo.Client;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Disasters;

/// <summary>A cluster has grown from one node to three, and that node loses its disk.</summary>
public sealed class SoleFounderTests
{
    [Fact]
    public void A_founder_that_follows_its_status_never_founds_again() => Run(isVolatile: false, (cluster, founder) =>
    {
        Assert.Empty(founder.Advice);
        founder.GrowTo(3);
        Assert.NotEmpty(founder.Advice);

        Assert.Empty(founder.RunIncident());

        Assert.Empty(founder.Advice);
    });

    [Fact]
    public void A_founder_with_the_memory_engine_must_stay_one() => Run(isVolatile: true, (_, founder) =>
    {
        founder.GrowTo(3);

        Assert.Empty(founder.Advice);
    });

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_founder_that_has_founded_again_counts_in_no_quorum_of_its_cluster(bool restarts, bool gossipsLate) =>
        Run(isVolatile: false, (cluster, founder) =>
        {
            founder.GrowTo(3);
            var (world, holder, laggard) = (cluster.World, cluster.Nodes[1], cluster.Nodes[2]);
            DynamoKey[] keys = [.. Enumerable.Range(0, 8).Select(i => new DynamoKey($"k{i}"))];
            cluster.Kill(laggard, losesTail: false);
            world.RunFor(TimeSpan.FromSeconds(6));
            var writer = cluster.Client("writer", resendsPuts: true);
            foreach (var key in keys) cluster.Finish(writer.PutAsync(key, new byte[1], DynamoContext.None));
            cluster.Kill(holder, losesTail: false);
            founder.LoseDiskAlone();
            Assert.Equal(1, founder.Node.State.Ring.Epoch);
            if (restarts)
            {
                cluster.Kill(founder.Node, losesTail: false);
                cluster.Start(founder.Node);
            }
            cluster.Start(laggard);
            world.RunFor(TimeSpan.FromSeconds(8));
            // The founder itself answers for its new cluster until it has met the old one.
            var reader = cluster.Client(
                "reader", resendsPuts: false, change: options => options with { Contacts = [laggard.Address] });
            world.Network.Cut("reader", founder.Node.Id.Name);
            founder.Node.Disk.Stall = TimeSpan.FromMilliseconds(400);

            world.Network.Heal(founder.Node.Id.Name, laggard.Id.Name);
            var gets = new List<Task<DynamoResult<GetResult>>>();
            for (var i = 0; i < 200; i++, world.RunFor(TimeSpan.FromMilliseconds(50)))
            {
                world.StallsGossip = gossipsLate && i < 100;
                gets.Add(reader.TryGetAsync(keys[i % keys.Length]));
            }

            Assert.DoesNotContain(cluster.Run(Task.WhenAll(gets), DisasterSite.Limit), get =>
                get is { IsDone: true, Value.IsFound: false });
            world.Network.Heal();
            cluster.Start(holder);
            Assert.True(world.RunUntil(
                () => founder.Node.Engine is { Gaps.IsEmpty: true, Figures.Keys: 8 }, DisasterSite.Limit));
            Assert.DoesNotContain("accept-losses", new DisasterOperator(new(cluster)).Status, StringComparison.Ordinal);
        });

    private static void Run(bool isVolatile, Action<SimCluster, FounderOperator> test) => OwnThread.Run(() =>
    {
        var options =
            new SimOptions(Nodes: 1, Spares: 2, Partitions: 4) { IsVolatile = isVolatile, MoveRate = "16MiB" };
        using var cluster = new SimCluster(new SimWorld(1), options);
        cluster.World.RunFor(TimeSpan.FromSeconds(12));
        test(cluster, new(cluster));
    });
}
