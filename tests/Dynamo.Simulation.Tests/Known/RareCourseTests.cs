using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Core.Access;
using Dynamo.Core.Buckets;
using Dynamo.Core.Errors;
using Dynamo.Core.Indexes;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.Feeds;
using Dynamo.Simulation.Tests.Indexes;
using Dynamo.Simulation.Tests.Links;
using Dynamo.Tests.Checker;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>Courses that the seeds do not reach.</summary>
public sealed class RareCourseTests
{
    [Fact]
    public void A_read_is_not_settled_by_replicas_that_refuse_its_repair() => Run(s =>
    {
        var settled = RequestSettings.Majority with { Settles = true };
        s.Cluster.World.StallsRepair = true;
        s.Store(s.Nodes[0], "k", Value("v", store: 1));
        foreach (var node in s.Nodes[1..]) node.Disk.Room = DiskRoom.DeletesOnly;

        var refused = s.Cluster.Run(s.Client.GetAsync("k", settled), Limit);
        Assert.Equal((true, false, 1), (refused.IsFound, refused.IsSettled, s.CopiesOf("k")));

        foreach (var node in s.Nodes[1..]) node.Disk.Room = DiskRoom.Enough;
        s.Cluster.World.Network.Cut("c1", s.Nodes[2].Id.Name);
        s.Cluster.Kill(s.Nodes[2], losesTail: false);
        Assert.True(s.Cluster.Run(s.Client.GetAsync("k", settled), Limit).IsSettled);
    });

    // A primary has lost its disk after the write, and the other copy was a hint, which has just been delivered.
    [Fact]
    public void A_drop_deletes_a_write_that_only_one_primary_holds() => Run(s =>
    {
        s.Cluster.World.StallsRepair = true;
        var keys = Keys(12).ToArray();
        foreach (var (i, key) in keys.Index()) s.Store(s.Nodes[i % 3], key, Value("v", store: 1));

        s.Cluster.Finish(s.Admin.DropBucketAsync(s.Contact, s.Client, "default", Limit));

        Assert.All(keys, key => Assert.False(s.Cluster.Run(s.Client.GetAsync(key, new(R: 3)), Limit).IsFound));
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void The_recovery_point_does_not_pass_a_write_that_the_other_site_has_refused() => TwoSites.Run(s =>
    {
        s.Link();
        s.Wait(20);
        Assert.True(s.East.Info.Links[0].Lag < TimeSpan.FromSeconds(3), "no journal carries the point");
        foreach (var node in s.West.Cluster.Members) node.Disk.Room = DiskRoom.DeletesOnly;
        s.East.Put("refused");
        var acknowledgedAt = s.World.Now;

        for (var second = 0; second < 20; second++)
        {
            s.Wait(1);
            var lag = s.East.Info.Links[0].Lag;
            Assert.True(lag is null || s.World.Now - lag < acknowledgedAt, $"the lag is {lag} at second {second}");
        }

        foreach (var node in s.West.Cluster.Members) node.Disk.Room = DiskRoom.Enough;
        s.Sync();
        Assert.True(s.West.Get("refused").IsFound);
    });

    [Fact]
    public void A_lookup_fails_if_the_entries_are_dropped_while_its_request_is_on_its_way() => Run(s =>
    {
        var finder = s.Cluster.Client("finder", resendsPuts: false);
        var index = new IndexStage(s, isDeclared: false, finder);
        s.Put(Keys(5), IndexStage.Json(1));
        index.CatchUp();
        Assert.Equal(5, index.Find().Split(' ').Length);
        // The finder learns nothing of the drop before its next request.
        s.Cluster.World.Network.Process("finder").Pause();
        s.Cluster.Finish(s.Admin.DropBucketAsync(s.Contact, s.Client, IndexBucket.Of(s.Cluster.Name), Limit));
        s.Cluster.World.Network.Process("finder").Resume();

        IndexTests.AssertIncomplete("dropped", () => index.Find());
    });

    [Fact]
    public void A_prefix_that_matches_the_bucket_of_index_entries_shows_no_entry_of_another_bucket() => Run(s =>
    {
        var index = new IndexStage(s, isDeclared: true);
        s.Put(Keys(3), IndexStage.Json(1));
        index.CatchUp();
        s.Cluster.Finish(s.Admin.GrantAsync(s.Contact, new(Tenant.Credential, AccessRight.Write, "ind", GrantScope.Prefix), Limit));
        var (tenant, entries) = (s.Cluster.Client(Tenant.Name, resendsPuts: false), IndexBucket.Of(s.Cluster.Name));
        var entry = s.Cluster.Run(s.Client.ListPageAsync(entries, default, ""), Limit).Keys[0];

        s.Cluster.Finish(tenant.PutAsync(new("k", "industry"), new byte[1], DynamoContext.None));
        AssertForbidden(tenant.ListPageAsync(entries, default, ""));
        AssertForbidden(tenant.GetAsync(entry));
        AssertForbidden(tenant.PutAsync(entry, new byte[1], DynamoContext.None));
        AssertForbidden(tenant.DeclaredIndex(Bucket, IndexStage.Name).FindPageAsync(new("Oslo")));

        void AssertForbidden(Task request) =>
            Assert.Equal(FailureCodes.Forbidden, Assert.ThrowsAny<DynamoException>(() => s.Cluster.Finish(request)).Code);
    });

    [Fact]
    public void A_node_keeps_a_record_that_it_does_not_own_while_the_owners_refuse_it() => Run(
        s =>
        {
            var owners = s.PrimariesOf("k");
            var stranger = s.Nodes.Except(owners).Single();
            foreach (var node in owners[1..]) node.Disk.Room = DiskRoom.DeletesOnly;
            s.Store(stranger, "k", Value("v", store: 1));

            s.Wait(40);
            Assert.Equal((1, 1), (owners[0].Engine!.Figures.Keys, stranger.Engine!.Figures.Keys));

            foreach (var node in owners[1..]) node.Disk.Room = DiskRoom.Enough;
            s.Await(() => stranger.Engine!.Figures.Keys == 0);
            Assert.All(owners, node => Assert.Equal(1, node.Engine!.Figures.Keys));
        },
        nodes: 4, settings: "dynamo.transfers.drop-delay = 1s\n");

    [Fact]
    [Trait("Level", "Soak")]
    public void A_node_leaves_only_once_its_hints_are_delivered() => Run(
        s =>
        {
            var leaver = s.Nodes[3];
            var key = Keys(64).First(key => !s.PrimariesOf(key).Contains(leaver));
            var hint = new RecordKey(StorageKey.Of(key), s.PrimariesOf(key)[0].Id);
            s.Cluster.Finish(s.Admin.LeaveAsync(s.Contact, leaver.Id, Limit));
            s.Commit();
            s.Await(() => leaver.State.Ring is { Epoch: 2, IsSettled: true });
            foreach (var node in s.Nodes[..3]) node.Disk.Room = DiskRoom.DeletesOnly;
            s.Cluster.Finish(leaver.Engine!.WriteAsync([new MergeIn(hint, Value("v", store: 1), ConflictMode.Siblings)]));

            s.Wait(40);
            Assert.Equal((false, 1), (leaver.IsGone, leaver.Engine.Figures.Hints));

            foreach (var node in s.Nodes[..3]) node.Disk.Room = DiskRoom.Enough;
            s.Await(() => leaver.IsGone);
            Assert.True(s.Cluster.Run(s.Client.GetAsync(key), Limit).IsFound);
        },
        nodes: 4, spares: 1, settings: "dynamo.transfers.drop-delay = 10s\n");
}
