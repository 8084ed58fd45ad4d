using Dynamo.Client;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Members;

/// <summary>A fourth node joins while there are requests, and then the others hand off what it has taken over.</summary>
[Trait("Level", "Soak")]
public sealed class TransferPaceTests
{
    private const int Keys = 4000, ValueBytes = 1000;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    /// <summary>The rate allows about 1,900 of these keys a second.</summary>
    [Theory]
    [InlineData(2, 1900)]
    [InlineData(0, 240)]
    public void A_join_runs_at_the_rate_and_at_an_eighth_of_it_on_busy_nodes(double idle, int keysPerSecond)
    {
        Assert.InRange(KeysPerSecond(idle), 0.8 * keysPerSecond, 1.4 * keysPerSecond);
    }

    [Fact]
    public void A_raised_rate_ends_the_pause_of_a_transfer()
    {
        var world = new SimWorld(1, keepLog: false);
        using var cluster = new SimCluster(world, new SimOptions(Nodes: 3, Spares: 1) { MoveRate = "64KiB" });
        var (client, admin) = (cluster.Client("c1", resendsPuts: false), cluster.Admin("operator"));
        var (old, joining) = (cluster.Nodes[0], cluster.Nodes[3]);
        cluster.Start(joining);
        world.RunFor(TimeSpan.FromSeconds(5));
        for (var i = 0; i < 16; i++) cluster.Run(client.PutAsync($"key-{i}", new byte[1_000_000], DynamoContext.None), Limit);
        cluster.Run(admin.StageAsync(old.Address, joining.Id, ChangeKind.Join, null, Limit), Limit);
        cluster.Run(admin.CommitAsync(old.Address, cluster.Run(admin.PlanAsync(old.Address, Limit), Limit), Limit), Limit);
        Assert.True(world.RunUntil(() => joining.Engine!.Figures.Keys > 0, Limit));
        world.RunFor(TimeSpan.FromSeconds(2));
        var before = joining.Engine!.Figures.Keys;

        var member = cluster.Run(admin.ClusterAsync(old.Address, Limit), Limit).Present.Single(m => m.Id == joining.Id);
        cluster.Run(admin.MoveRateAsync(member, 100 << 20, Limit), Limit);

        Assert.True(world.RunUntil(() => joining.Engine!.Figures.Keys > before + 2, TimeSpan.FromSeconds(3)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_raised_rate_ends_the_pause_of_hints_and_of_repairs(bool byHints)
    {
        var world = new SimWorld(1, keepLog: false);
        var options = new SimOptions(Nodes: byHints ? 4 : 3)
        {
            MoveRate = "64KiB",
            LastOverrides = $"dynamo.anti-entropy.interval = {(byHints ? "60s" : "1s")}",
        };
        using var cluster = new SimCluster(world, options);
        var (client, admin, away) = (cluster.Client("c1", resendsPuts: false), cluster.Admin("operator"), cluster.Nodes[2]);
        world.RunFor(TimeSpan.FromSeconds(5));
        cluster.Kill(away, losesTail: false);
        world.RunFor(TimeSpan.FromSeconds(10));
        for (var i = 0; i < 40; i++) cluster.Run(client.PutAsync($"key-{i}", new byte[1_000_000], DynamoContext.None), Limit);
        cluster.Start(away);
        Assert.True(world.RunUntil(() => away.Engine!.Figures.Keys > 0, Limit));
        world.RunFor(TimeSpan.FromSeconds(4));
        Assert.False(IsComplete());

        foreach (var member in cluster.Run(admin.ClusterAsync(away.Address, Limit), Limit).Present)
            cluster.Run(admin.MoveRateAsync(member, 100 << 20, Limit), Limit);

        Assert.True(world.RunUntil(IsComplete, TimeSpan.FromSeconds(8)));

        bool IsComplete() => cluster.Nodes.Sum(node => node.Engine!.Figures.Keys) == 3 * 40;
    }

    private static double KeysPerSecond(double idle)
    {
        var world = new SimWorld(1, keepLog: false);
        using var cluster = new SimCluster(world, new SimOptions(Nodes: 3, Spares: 1, Overrides: "dynamo.transfers.drop-delay = 20s, dynamo.transfers.chunk-bytes = 32KiB\n") { MoveRate = "2MiB", Processors = new(idle, All: 2) });
        var (client, admin) = (cluster.Client("c1", resendsPuts: false), cluster.Admin("operator"));
        var (old, joining) = (cluster.Nodes[0], cluster.Nodes[3]);
        cluster.Start(joining);
        world.RunFor(TimeSpan.FromSeconds(5));
        cluster.Run(Task.WhenAll(Enumerable.Range(0, Keys).Select(i => client.PutAsync($"key-{i}", new byte[ValueBytes], DynamoContext.None))), Limit);
        var asked = 0;
        Ask();
        cluster.Run(JoinAsync(), Limit);
        // Anti-entropy may deliver a partition of about 300 keys before all members know the plan and the transfer starts.
        var received = Rate(() => joining.Engine!.Figures.Keys, from: 400, to: 2700);
        // Soon after the drop delay, the former owners have dropped their copies.
        Assert.True(world.RunUntil(() => cluster.Nodes.Sum(n => n.Engine!.Figures.Keys) == 3 * Keys, TimeSpan.FromSeconds(27)));
        return received;

        async Task<bool> JoinAsync()
        {
            await admin.StageAsync(old.Address, joining.Id, ChangeKind.Join, null, Limit);
            return await admin.CommitAsync(old.Address, await admin.PlanAsync(old.Address, Limit), Limit);
        }

        double Rate(Func<long> keys, int from, int to)
        {
            Assert.True(world.RunUntil(() => keys() >= from, Limit));
            var (began, first) = (world.Now, keys());
            Assert.True(world.RunUntil(() => keys() >= to, Limit));
            return (keys() - first) / (world.Now - began).TotalSeconds;
        }

        void Ask() => world.At(TimeSpan.FromMilliseconds(20), () =>
        {
            _ = client.TryGetAsync($"key-{asked++ % 100}");
            Ask();
        });
    }
}
