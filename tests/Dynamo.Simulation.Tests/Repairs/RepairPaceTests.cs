using Dynamo.Client;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Repairs;

/// <summary>A node has missed many writes, and anti-entropy brings them back.</summary>
[Trait("Level", "Soak")]
public sealed class RepairPaceTests
{
    private const int Keys = 6000;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    /// <summary>The rate allows 2,048 of these keys a second. The peers leave the work to the node that streams.</summary>
    [Theory]
    [InlineData(false, 2048)]
    [InlineData(true, 256)]
    public void A_refill_runs_at_the_rate_and_at_an_eighth_of_it_on_a_busy_node(bool hasRequests, int keysPerSecond) =>
        Assert.InRange(0.9 * Keys / TimeToRepair(hasRequests, idle: 0).TotalSeconds, 0.8 * keysPerSecond, 1.3 * keysPerSecond);

    private static TimeSpan TimeToRepair(bool hasRequests, double idle = 2)
    {
        var world = new SimWorld(1, keepLog: false);
        // The trees are built with the first records: what the scan pauses is not measured.
        // Nodes measure their requests once a second: the repair begins when the one that was away has some.
        using var cluster = new SimCluster(world, new SimOptions(Nodes: 3, Overrides: "dynamo.anti-entropy.interval = 12s, dynamo.transfers.chunk-bytes = 8KiB\n") { MoveRate = "1MiB", Processors = new(idle, All: 2) });
        var client = cluster.Client("c1", resendsPuts: false);
        world.RunFor(TimeSpan.FromSeconds(5));
        var away = cluster.Nodes[2];
        cluster.Kill(away, losesTail: false);
        // No fourth node keeps hints for it.
        world.RunFor(TimeSpan.FromSeconds(5));
        cluster.Run(Task.WhenAll(Enumerable.Range(0, Keys).Select(i => client.PutAsync($"key-{i}", "apple"u8.ToArray(), DynamoContext.None))), Limit);
        var (isOver, asked) = (false, 0);
        if (hasRequests) Ask();
        world.RunFor(TimeSpan.FromSeconds(15));
        cluster.Start(away);
        // Not how long the nodes take to find each other.
        Assert.True(world.RunUntil(() => away.Engine!.Figures.Keys > Keys / 10, Limit));
        var began = world.Now;
        Assert.NotEmpty(cluster.Run(cluster.Admin("operator").TransfersAsync(away.Address, Limit), Limit).SelectMany(n => n.Receiving ?? []));
        Assert.True(world.RunUntil(() => away.Engine!.Figures.Keys == Keys, Limit));
        isOver = true;
        return world.Now - began;

        void Ask() => world.At(TimeSpan.FromMilliseconds(10), () =>
        {
            if (isOver) return;
            // Each node is the first replica of some.
            _ = client.TryGetAsync($"key-{asked++ % 100}");
            Ask();
        });
    }
}
