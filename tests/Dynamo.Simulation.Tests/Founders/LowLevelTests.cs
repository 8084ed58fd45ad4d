using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Core.Access;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Migration;
using Dynamo.Core.Wire;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Founders;

/// <summary>Stores of early releases, whose feature level cannot rise while a member stays away.</summary>
public sealed class LowLevelTests
{
    private const string Hold = "dynamo.cluster.hold-feature-level = on\n";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData(FeatureLevel.V050)]
    [InlineData(FeatureLevel.V080)]
    [InlineData(FeatureLevel.V0130)]
    internal void Every_feature_works_at_once_and_the_hold_has_no_effect(FeatureLevel level) => Run(cluster =>
    {
        var (admin, contact) = (cluster.Admin("admin"), cluster.Nodes[0]);
        var client = cluster.Client("c1", resendsPuts: false);
        SaveLevel(cluster, level);
        foreach (var node in cluster.Nodes.Take(2)) cluster.Start(node);
        cluster.World.RunFor(TimeSpan.FromSeconds(10));

        cluster.Finish(client.OverwriteAsync(new DynamoKey("u17", "orders") { Sort = "1" }, """{"city":"Oslo"}"""u8.ToArray()));
        cluster.Finish(admin.DeclareIndexAsync(contact.Address, "orders", "city", new("city"), Limit));
        cluster.Finish(admin.GrantAsync(contact.Address, new("token:shop", AccessRight.Read, "orders"), Limit));
        cluster.World.RunFor(TimeSpan.FromSeconds(10));

        var found = cluster.Run(client.DeclaredIndex("orders", "city").FindPageAsync("Oslo"), Limit);
        Assert.Single(found.Items);
        Assert.Equal(level, contact.State.Level);
        cluster.Start(cluster.Nodes[2]);
        Assert.True(cluster.World.RunUntil(() => contact.State.Level == (FeatureLevel)NodeProtocol.Current, Limit));
    });

    [Fact]
    public void A_change_of_N_in_a_store_of_0_5_0_is_finished_once() => Run(cluster =>
    {
        var options = BucketOptions.Default with { Quorum = new(3, 2, 2) };
        cluster.Finish(cluster.Admin("admin").SetBucketAsync(cluster.Nodes[0].Address, "x", options, Limit));
        // One bucket, whose N has risen from 1 to 3.
        foreach (var node in cluster.Nodes)
            cluster.Finish(node.Engine!.SetMetaAsync(StateMigration.ResizesName, [1, 1, (byte)'x', 1, 3]));
        SaveLevel(cluster, FeatureLevel.V050);

        foreach (var isOpen in (bool[])[true, false, false])
        {
            foreach (var node in cluster.Nodes) cluster.Start(node);
            Assert.Equal(isOpen, cluster.World.RunUntil(() => cluster.Nodes[0].IsChangingN, TimeSpan.FromSeconds(2)));
            Assert.True(cluster.World.RunUntil(() => cluster.Nodes.All(node => !node.IsChangingN), Limit));
            foreach (var node in cluster.Nodes) cluster.Kill(node, losesTail: false);
        }
    });

    // Stops all nodes, and leaves their disks with the level of an earlier release.
    private static void SaveLevel(SimCluster cluster, FeatureLevel level)
    {
        cluster.World.StallsGossip = true;
        foreach (var node in cluster.Nodes)
        {
            var saved = new ByteWriter();
            StateCodec.Write(saved, node.State with { Header = node.State.Header with { Level = level } });
            cluster.Finish(node.Engine!.SetMetaAsync("cluster", saved.ToArray()));
            cluster.Kill(node, losesTail: false);
        }
        cluster.World.StallsGossip = false;
    }

    private static void Run(Action<SimCluster> test) => OwnThread.Run(() =>
    {
        using var cluster = new SimCluster(new SimWorld(1), new(Nodes: 3, Overrides: Hold));
        cluster.AwaitFounding();
        cluster.World.RunFor(TimeSpan.FromSeconds(5));
        test(cluster);
    });
}
