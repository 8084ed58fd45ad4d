using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.Links;
using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests.Deletes;

/// <summary>Stores come back that have missed the reaping of a deleted key, and stores that only look like them.</summary>
public sealed class OldStoreTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_remounted_volume_revives_deleted_keys_only_if_it_is_marked_as_a_copy(bool isMarked) => Run(stage =>
    {
        var volume = stage.Last.Disk.Copy(isMarked);
        stage.Restart(stage.Last, stage.Last.Disk.Wipe);
        stage.DeleteAndReap();
        foreach (var node in stage.Cluster.Nodes) stage.Restart(node, node == stage.Last ? volume : null);
        stage.Wait(20);

        Assert.Equal((isMarked, true), (stage.Has("deleted"), stage.Has("kept")));
        Assert.Equal(isMarked ? 0 : 2, stage.Last.Engine!.SetAside);
        Assert.Equal(!isMarked, stage.Warnings.Contains("2 records are set aside", StringComparison.Ordinal));
    });

    [Theory]
    [InlineData(WireMutation.None, false)]
    [InlineData(WireMutation.StampsIgnored, true)]
    public void An_old_store_that_gossip_has_not_judged_spreads_nothing(WireMutation mutation, bool revives) => Run(stage =>
    {
        var snapshot = stage.Last.Disk.Copy(isMarked: false);
        stage.DeleteAndReap();
        stage.Cluster.World.StallsGossip = true;
        stage.Restart(stage.Last, snapshot);
        stage.Wait(20);
        Assert.Equal(2, stage.Last.Engine!.Figures.Keys);

        stage.Cluster.World.StallsGossip = false;
        stage.Wait(20);
        Assert.Equal(revives, stage.Has("deleted"));
    }, mutation);

    [Fact]
    public void An_old_tombstone_does_not_delete_a_key_that_was_restored_since() => Run(stage =>
    {
        var key = new RecordKey(Core.Ring.StorageKey.Of("deleted"));
        var backedUp = stage.Last.Engine!.Read(key).Versions;
        stage.Cluster.Finish(stage.Client.RemoveAsync("deleted"));
        stage.Wait(1);
        var snapshot = stage.Last.Disk.Copy(isMarked: false);
        stage.AwaitReaping();
        foreach (var node in stage.Cluster.Nodes)
            stage.Cluster.Finish(node.Engine!.WriteAsync([new MergeIn(key, backedUp, ConflictMode.Siblings)]));
        stage.Restart(stage.Last, snapshot);
        stage.Wait(20);

        Assert.Equal(2, stage.Last.Engine!.SetAside);
        Assert.True(stage.Has("deleted"));
    });

    [Fact]
    public void The_new_actors_of_a_renewed_store_get_the_messages_for_their_paths() => Run(stage =>
    {
        var (snapshot, admin) = (stage.Last.Disk.Copy(isMarked: false), stage.Cluster.Admin("asker"));
        stage.DeleteAndReap();
        stage.Restart(stage.Last, snapshot);
        // Requests keep the gossiper's path in Akka.Remote's cache.
        for (var i = 0; i < 200; i++, stage.Cluster.World.RunFor(TimeSpan.FromMilliseconds(50)))
            _ = admin.DirectoryAsync(stage.Last.Address, TimeSpan.FromSeconds(1));
        Assert.Equal(2, stage.Last.Engine!.SetAside);

        Assert.Equal(stage.Last.Id, stage.Cluster.Run(admin.DirectoryAsync(stage.Last.Address, TimeSpan.FromSeconds(1)), Limit).Node);
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void A_hint_that_was_delivered_just_before_the_reaping_does_not_come_back() => Run(stage =>
    {
        var owner = stage.Cluster.PrimariesOf(Core.Ring.StorageKey.Of("deleted"))[2];
        stage.Cluster.Kill(owner, losesTail: false);
        stage.Wait(5);
        stage.Cluster.Finish(stage.Client.OverwriteAsync("deleted", new byte[2]));
        stage.Cluster.Start(owner);
        stage.Wait(5);
        stage.Cluster.Finish(stage.Client.RemoveAsync("deleted"));
        stage.Wait(40);
        var fallback = Assert.Single(stage.Cluster.Nodes, node => node.Engine!.Figures.Hints > 0);
        var snapshot = fallback.Disk.Copy(isMarked: false);
        stage.AwaitReaping();
        stage.Restart(fallback, snapshot);
        stage.Wait(80);

        Assert.False(stage.Has("deleted"));
        Assert.NotEqual(0, fallback.Engine!.SetAside);
    }, nodes: 4, settings: "dynamo.hints.interval = 56s\n");

    [Fact]
    public void A_sole_copy_stays_fenced_until_the_operator_takes_it_back() => Run(stage =>
    {
        var (cluster, sole) = (stage.Cluster, new DynamoKey("k", "single"));
        var options = BucketOptions.Default with { Quorum = new QuorumRules(1, 1, 1) };
        cluster.Finish(stage.Admin.SetBucketAsync(stage.Last.Address, sole.Bucket, options, Limit));
        stage.Wait(20);
        cluster.Finish(stage.Client.OverwriteAsync(sole, new byte[1]));
        var owner = cluster.Nodes.Single(node => node.Engine!.Figures.Keys == 3);
        var snapshot = owner.Disk.Copy(isMarked: false);
        stage.DeleteAndReap();
        stage.Restart(owner, snapshot);
        // A crash while the records are being set aside loses none of them.
        Assert.True(cluster.World.RunUntil(() => owner.Engine!.SetAside > 0, Limit));
        stage.Restart(owner);
        stage.Wait(20);
        Assert.False(cluster.Run(stage.Client.GetAsync(sole), Limit).IsFound);
        Assert.Contains("only copy", stage.Warnings, StringComparison.Ordinal);

        var member = cluster.Run(stage.Admin.ClusterAsync(owner.Address, Limit), Limit).Members.Single(m => m.Id == owner.Id);
        Assert.Equal(1, cluster.Run(stage.Admin.RestoreOldRecordsAsync(member, sole.Bucket, Limit), Limit));
        // Nothing tells the record of the deleted key from a lost write.
        var refusal = Assert.Throws<DynamoBadRequestException>(
            () => cluster.Finish(stage.Admin.DiscardOldRecordsAsync(member, null, Limit)));
        Assert.StartsWith("no replica has 1 of the set-aside records", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(2, cluster.Run(stage.Admin.ForceDiscardOldRecordsAsync(member, null, Limit), Limit));
        Assert.True(cluster.Run(stage.Client.GetAsync(sole), Limit).IsFound);
        Assert.False(stage.Has("deleted"));
        Assert.DoesNotContain("set aside", stage.Warnings, StringComparison.Ordinal);
    });

    [Fact]
    public void A_cluster_without_tombstones_makes_no_roll_calls() => Run(stage =>
    {
        stage.DeleteAndReap();
        stage.Wait(10);
        var answers = stage.Last.Engine!.GetMeta("roll-calls");
        stage.Wait(30);

        Assert.NotNull(answers);
        Assert.Equal(answers, stage.Last.Engine.GetMeta("roll-calls"));
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void A_site_that_was_rolled_back_whole_sends_nothing_until_it_is_merged() => TwoSites.Run(sites =>
    {
        var (east, west) = (sites.East, sites.West);
        east.Put("deleted");
        east.Put("other");
        sites.Link();
        var snapshots = west.Cluster.Members.ToDictionary(node => node, node => node.Disk.Copy(isMarked: false));
        sites.Finish(east.Client.RemoveAsync("deleted"));
        Assert.True(sites.World.RunUntil(() => east.Records + west.Records == 6, Limit));
        sites.Cut();
        foreach (var node in snapshots.Keys) west.Cluster.Kill(node, losesTail: false);
        foreach (var snapshot in snapshots.Values) snapshot();
        foreach (var node in snapshots.Keys) west.Cluster.Start(node);
        sites.Wait(5);
        // With a tombstone, the site makes more roll calls than it has missed.
        sites.Finish(west.Client.RemoveAsync("other"));
        sites.Wait(60);
        sites.Wan.Heal();
        sites.Wait(30);
        Assert.False(east.Get("deleted").IsFound);
        var refusal = Assert.ThrowsAny<DynamoException>(() => sites.Finish(west.Admin.SyncAsync(west.Contact, "east", Limit)));
        Assert.Contains("--merge", refusal.Message, StringComparison.Ordinal);

        sites.Finish(west.Admin.MergeCopiesAsync(west.Contact, Limit));
        sites.Finish(west.Admin.SyncAsync(west.Contact, "east", Limit));
        Assert.True(east.Get("deleted").IsFound);
    });

    private static void Run(Action<Stage> test, WireMutation mutation = default, int nodes = 3, string settings = "") =>
        OwnThread.Run(() =>
        {
            var options = new SimOptions(nodes, Overrides: settings) { MoveRate = "100MiB" };
            using var cluster = new SimCluster(new SimWorld(1) { Mutation = mutation }, options);
            var stage = new Stage(cluster, cluster.Client("c1", resendsPuts: false), cluster.Admin("admin"));
            stage.Wait(5);
            foreach (var key in (string[])["kept", "deleted"])
                cluster.Finish(stage.Client.PutAsync(key, new byte[1], DynamoContext.None, new RequestSettings(W: 3)));
            test(stage);
            return 0;
        });

    private sealed record Stage(SimCluster Cluster, DynamoClient Client, DynamoAdmin Admin)
    {
        public SimNode Last => Cluster.Nodes[^1];

        public string Warnings =>
            string.Concat(Cluster.Nodes.SelectMany(node => Cluster.Run(Admin.StatusAsync(node.Address, Limit), Limit).Warnings));

        public void Wait(int seconds) => Cluster.World.RunFor(TimeSpan.FromSeconds(seconds));

        public bool Has(string key) => Cluster.Run(Client.GetAsync(key, new RequestSettings(R: 3)), Limit).IsFound;

        public void Restart(SimNode node, Action? changeDisk = null)
        {
            Cluster.Kill(node, losesTail: false);
            changeDisk?.Invoke();
            Cluster.Start(node);
        }

        public void DeleteAndReap()
        {
            Wait(5);
            Cluster.Finish(Client.RemoveAsync("deleted"));
            AwaitReaping();
        }

        public void AwaitReaping() =>
            Assert.True(Cluster.World.RunUntil(() => Cluster.Nodes.All(node => node.Engine!.Tombstones == 0), Limit));
    }
}
