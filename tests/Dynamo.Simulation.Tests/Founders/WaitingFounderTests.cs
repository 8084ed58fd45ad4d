using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Patches;
using Dynamo.Core.Replicas;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Founders;

public sealed class WaitingFounderTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);


    [Theory]
    [InlineData(2)]
    [InlineData(12)]
    public void A_founder_with_a_new_disk_takes_no_change_and_serves_no_stale_read(int secondsAlone) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(Nodes: 3));
        var (admin, lonely) = (cluster.Admin("admin"), cluster.Nodes[0]);
        cluster.AwaitFounding();
        cluster.Run(admin.ChangeBucketAsync(lonely.Address, "sessions", old => old with { TtlMs = 60_000 }, Timeout), 2 * Timeout);
        foreach (var node in cluster.Nodes) cluster.Kill(node, losesTail: false);
        lonely.Disk.Wipe();
        cluster.Start(lonely);
        cluster.World.RunFor(TimeSpan.FromSeconds(secondsAlone));

        // An older command does not wait.
        var order = new PatchBucket(new BucketPatch("sessions").With(BucketOptions.Default));
        var refused = DynamoResult.OfAsync(admin.Nodes.AskGossiperAsync<BucketSet>(lonely.Address, order, Timeout, default));
        Assert.Equal("node n1 has no ring yet", cluster.Run(refused, 2 * Timeout).Error?.Message);
        var stale = cluster.Client("app", resendsPuts: false).TryGetAsync("k", new() { AllowStale = true });
        Assert.IsType<DynamoUnavailableException>(cluster.Run(stale, Timeout).Error);

        var change = admin.ChangeBucketAsync(lonely.Address, "sessions", old => old with { Quorum = old.Quorum with { W = 3 } }, Timeout);
        cluster.World.RunFor(TimeSpan.FromSeconds(12));
        foreach (var node in cluster.Nodes.Skip(1)) cluster.Start(node);
        var options = cluster.Run(change, 2 * Timeout).Options;
        Assert.Equal((60_000, 3), (options.TtlMs, options.Quorum.W));
    });

    [Fact]
    public void A_rename_in_place_needs_no_living_seed() => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(Nodes: 3, Spares: 1));
        var (client, dead) = (cluster.Client("app", resendsPuts: false), cluster.Nodes[3].Address);
        cluster.AwaitFounding();
        cluster.Run(client.OverwriteAsync("k", new byte[1]), Timeout);

        cluster.SwapDisks([.. cluster.Nodes.Take(3)], node =>
            node.Overrides += $"\ndynamo.cluster {{ name = north, former-name = sim, seeds = [\"{dead}\"] }}\n");
        cluster.World.RunFor(TimeSpan.FromSeconds(15));

        Assert.True(cluster.Run(client.GetAsync("k", new(R: 3)), Timeout).IsFound);
        Assert.Equal("north", client.Datacenter);
    });
}
