using Dynamo.Actors.Membership;
using Dynamo.Backup;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Tests;
using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.Feeds;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Indexes;

public sealed class CompletenessTests
{
    [Fact]
    public void A_follower_that_outlasts_the_retention_resumes_at_its_cursor() => Run(
        s =>
        {
            var index = new IndexStage(s, isDeclared: false);
            s.Put(Keys(50), IndexStage.Json(1));
            index.CatchUp();
            s.Put(["late"], IndexStage.Json(2));
            s.Wait(45);
            var reads = 0;
            s.Cluster.World.Arrived += (_, message) => reads += (message as FeedRead)?.Keys.Length ?? 0;

            index.CatchUp();

            Assert.InRange(reads, 1, 3);
            Assert.EndsWith("k00049 late", string.Join(' ', index.Find().Split(' ').Order()), StringComparison.Ordinal);
        },
        retention: 20);

    [Fact]
    [Trait("Level", "Soak")]
    public void The_owners_notice_the_end_of_a_restore_without_waiting_for_a_directory() => Run(s =>
    {
        using var target = new MemoryTarget();
        var index = new IndexStage(s, isDeclared: true);
        s.Put(Keys(3), IndexStage.Json(1));
        index.CatchUp();
        var backup = BackUp(s, target);
        for (var i = 1; i <= 6; i++)
        {
            foreach (var key in Keys(3)) s.Remove(key);
            s.Wait(3 + (0.3 * i));
            s.Cluster.Finish(Restore(s, target).RunAsync(backup, new RestoreOptions { Bucket = Bucket }));
            s.Wait(2);

            Assert.Equal(IndexState.Current, index.State);
        }
    });

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void An_index_is_building_until_it_has_every_restored_key(bool isDeclared, bool isKilled) => Run(s =>
    {
        using var target = new MemoryTarget();
        var index = new IndexStage(s, isDeclared);
        s.Put(Keys(30), IndexStage.Json(1));
        s.Cluster.Finish(s.Admin.DeclareIndexAsync(s.Contact, "other", "city", new("city"), Limit));
        index.CatchUp();
        var backup = BackUp(s, target);

        foreach (var key in Keys(30)) s.Remove(key);
        Assert.Equal("", index.Find());
        var restoring = Restore(s, target).RunAsync(backup, new RestoreOptions { Bucket = Bucket });
        s.Await(() => s.Nodes.All(node => !node.Engine!.Read(new(Core.Ring.StorageKey.Of("k00000"))).Versions.IsDeleted));
        s.Cluster.World.Network.Process("admin").Pause();
        Assert.Equal(IndexState.Building, index.State);
        IndexTests.AssertIncomplete("by a restore", () => index.Find());
        Assert.Equal(IndexState.Current, s.Cluster.Run(s.Client.DeclaredIndex("other", "city").StatusAsync(), Limit).State);
        if (isKilled) s.Wait(60);
        else s.Cluster.World.Network.Process("admin").Resume();
        if (!isKilled) s.Cluster.Finish(restoring);

        if (!isDeclared)
        {
            IndexTests.AssertIncomplete("filled", () => index.Find());
            index.CatchUp();
        }
        Assert.Equal(30, index.Find().Split(' ').Length);
    });

    [Fact]
    public void A_rebuild_fences_a_bucket_with_an_early_write() => Run(s =>
    {
        using var target = new MemoryTarget();
        s.Put(Keys(3), IndexStage.Json(1));
        var backup = BackUp(s, target);
        s.Wipe(s.Nodes);
        s.Wait(15);
        var index = new IndexStage(s, isDeclared: true);
        s.Put(["early"], IndexStage.Json(2));
        index.CatchUp();

        var restoring = Restore(s, target, merges: true).RunAsync(backup);
        s.Await(() => s.CopiesOf("k00000") == 3);
        s.Cluster.World.Network.Process("admin").Pause();
        IndexTests.AssertIncomplete("by a restore", () => index.Find());
        s.Cluster.World.Network.Process("admin").Resume();
        s.Cluster.Finish(restoring);
        Assert.Equal(4, index.Find().Split(' ').Length);
    });

    [Fact]
    public void A_fence_that_is_renewed_stays_and_one_whose_lease_is_long_over_is_left_alone() => Run(s =>
    {
        var name = BucketFill.RestoreRegister(s.Cluster.Name);
        Plant(new(Version: 1, BucketFill.Open));
        s.Wait(70);
        Assert.Equal(new(Version: 1, BucketFill.Open), FillOf(s).Restore);

        for (var renewals = 0; renewals < 3; renewals++)
        {
            var renewed = new Register(s.Client.WallMs, BucketFill.Open);
            Plant(renewed);
            s.Wait(40);
            Assert.Equal(renewed, FillOf(s).Restore);
        }

        void Plant(Register register) =>
            s.Nodes[0].Root.Tell(new ChangeState(state => state.With(new NamedRegister(Bucket, name, register))), sender: null);
    });

    [Fact]
    public void A_restore_skips_the_entries_and_no_key_that_only_looks_like_one() => Run(s =>
    {
        using var target = new MemoryTarget();
        DynamoKey[] keys = [new("search east 1 cursor", "indexes.search"), new("mentions of @ada 17", "indexes.search")];
        foreach (var key in keys) s.Cluster.Finish(s.Client.OverwriteAsync(key, new byte[1]));
        var index = new IndexStage(s, isDeclared: false);
        index.Put("ada", 1);
        index.CatchUp();
        var backup = BackUp(s, target);
        s.Wipe(s.Nodes);
        s.Wait(15);

        var report = s.Cluster.Run(Restore(s, target).RunAsync(backup), Limit);

        Assert.All(keys, key => Assert.True(s.Cluster.Run(s.Client.GetAsync(key), Limit).IsFound));
        Assert.Equal((3, 2), (report.Records, report.SkippedIndexEntries));
    });

    private static string BackUp(FeedStage s, MemoryTarget target) => s.Cluster.Run(
        new ClusterBackup(s.Admin, s.Contact, target, FeedStage.Timeout, false, null, default).RunAsync(), Limit).Name;

    private static BucketFill FillOf(FeedStage s) => BucketFill.Of(s.Cluster.State, s.Cluster.Name, Bucket);

    private static ClusterRestore Restore(FeedStage s, MemoryTarget target, bool merges = false) =>
        new(s.Admin, s.Contact, target, FeedStage.Timeout, merges, null, default);
}
