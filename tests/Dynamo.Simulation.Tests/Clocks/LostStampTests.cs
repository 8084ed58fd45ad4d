using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Clocks;

/// <summary>
/// Nodes n1 and n2 take a last-write-wins put under a clock that is ahead. Then n2 loses its disk, and n2 and n3 are the
/// first to store the next put.
/// </summary>
public sealed class LostStampTests
{
    [Theory]
    [InlineData("n2", WireMutation.None)]
    [InlineData("n3", WireMutation.None)]
    [InlineData("n3", WireMutation.LostStampsNotSaid)]
    public void The_later_put_wins(string coordinator, WireMutation mutation) => OwnThread.Run(() =>
    {
        var world = new SimWorld(1) { Mutation = mutation };
        var buckets = Workload.BucketsOf(() => BucketOptions.Default).ToImmutableSortedDictionary();
        using var cluster = new SimCluster(world, new() { Shape = new(3, 0, 16, BucketOptions.Default) { Buckets = buckets } });
        var history = new History(buckets, () => world.Now.TotalSeconds) { Nodes = 3, ClockError = 600 };
        var (n1, n2, n3) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        n1.Process.ClockSkew = TimeSpan.FromMinutes(5);
        world.RunFor(TimeSpan.FromSeconds(5));
        cluster.MakeBuckets();
        world.StallsRepair = true;
        cluster.Kill(n3, losesTail: false);
        Put(1, through: "n1");
        cluster.Kill(n2, losesTail: false);
        n2.Disk.Wipe();
        history.Losses.Add(history.Now);
        cluster.Start(n2);
        cluster.Start(n3);
        n1.Disk.Stall = TimeSpan.FromMilliseconds(50);
        Put(2, coordinator);
        Assert.False(n2.Engine!.Gaps.IsEmpty);

        world.StallsRepair = false;
        var convergence = new Convergence(cluster, history, reaps: false);
        Assert.Empty(Simulation.Await(cluster, Scenario.Usual, convergence.Obstacles));
        convergence.ReadAll();
        Assert.Equal(mutation == WireMutation.None ? [] : [Rule.LastWriteWins], HistoryChecker.Check(history).Select(v => v.Rule).Distinct());
        return 0;

        void Put(int client, string through)
        {
            var workload = new Workload(history, [Simulation.Endpoint(client, cluster, Scenario.Usual)], world.Delay);
            foreach (var node in cluster.Nodes.Where(node => node.Id.Name != through)) world.Network.Cut($"c{client}", node.Id.Name);
            world.RunFor(TimeSpan.FromSeconds(10));
            var put = new Operation(Verb.Put, Workload.KeyOf(Workload.LastWrite, "k"));
            Assert.True(cluster.Run(workload.SendAsync(workload.Endpoints[0], isStrict: true, put), TimeSpan.FromMinutes(1)).IsOk);
            world.RunFor(TimeSpan.FromSeconds(5));
        }
    });
}
