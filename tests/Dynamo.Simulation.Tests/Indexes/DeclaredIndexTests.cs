using Dynamo.Backup;
using Dynamo.Backup.Tests;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Indexes;
using Dynamo.Core.Indexes;
using Dynamo.Simulation.Tests.Feeds;
using Dynamo.Simulation.Tests.Links;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Indexes;

public sealed class DeclaredIndexTests
{
    private const string Name = "place", Oslo = """{"city":"Oslo","land":"NO"}""";

    [Fact]
    public void Other_nodes_take_over_from_a_follower_that_stays_down() => Run(
        s =>
        {
            s.Put(["a"], Oslo);
            s.Put(["bad"], "?");
            Declare(s, "city");
            Assert.Equal(["a"], Find(s, "Oslo"));
            var first = Info(s).Followers;
            s.Cluster.Kill(s.Nodes.Single(node => node.Id == first[0]), losesTail: false);
            s.Wait(15);
            s.Put(["b"], Oslo);
            s.Wait(1);

            Assert.Equal(["a", "b"], Find(s, "Oslo"));
            Assert.Equal(["bad"], Find(s, IndexQuery.Unreadable));
            var after = Info(s);
            Assert.Equal(
                (IndexState.Current, 2, 2, 1), (after.Status.State, first.Count, after.Followers.Count, after.Unreadable));

            s.Cluster.Kill(s.Nodes.Single(node => node.Id == first[1]), losesTail: false);
            s.Wait(40);
            Assert.True(Info(s) is { Status.State: IndexState.Behind, Failure: not null });
        },
        retention: 0);

    [Fact]
    public void A_change_rebuilds_and_a_drop_frees_even_the_entries_of_a_late_follower() => Run(s =>
    {
        s.Put(["a"], Oslo);
        Declare(s, "city");
        Assert.Equal(["a"], Find(s, "Oslo"));
        var former = Entries(s);
        Declare(s, "land");
        Assert.Equal(["a"], Find(s, new("NO") { CatchUp = true }));
        Assert.Empty(Find(s, "Oslo"));
        s.Wait(6);
        Assert.Empty(Entries(s).Intersect(former));

        s.Cluster.Finish(s.Admin.DropIndexAsync(s.Contact, Bucket, Name, FeedStage.Timeout));
        s.Wait(6);
        Assert.Empty(Entries(s));
        Assert.Equal("no-index", Assert.Throws<DynamoBadRequestException>(() => Find(s, "NO")).Code);
        s.Cluster.Finish(s.Client.OverwriteAsync(former[0], "a"u8.ToArray()));
        s.Wait(62);
        Assert.Empty(Entries(s));
    });

    [Fact]
    public void An_interrupted_drop_of_all_entries_fails_lookups_until_it_is_repeated() => Run(s =>
    {
        s.Put(Keys(20), Oslo);
        Declare(s, "city");
        Assert.Equal(20, Find(s, "Oslo").Length);
        Assert.Throws<IOException>(() => Drop(() => throw new IOException()));
        IndexTests.AssertIncomplete("run it again", () => Find(s, "Oslo"));
        Drop(null);
        Assert.Equal(20, Find(s, "Oslo").Length);

        void Drop(Action? onDeleted) => s.Cluster.Finish(
            s.Admin.DropBucketAsync(
                s.Contact, s.Client, IndexBucket.Of(s.Cluster.Name), FeedStage.Timeout, onDeleted));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_cluster_takes_a_restore_and_rebuilds_its_index(bool isDeclaredFirst) => Run(s =>
    {
        using var target = new MemoryTarget();
        s.Put(Keys(20), Oslo);
        Declare(s, "city");
        Assert.Equal(20, Find(s, "Oslo").Length);
        var former = Entries(s);
        var backup = s.Cluster.Run(
            new ClusterBackup(s.Admin, s.Contact, target, FeedStage.Timeout, false, null, default).RunAsync(), Limit);
        s.Wipe(s.Nodes);
        s.Wait(15);
        if (isDeclaredFirst) Declare(s, "city");
        s.Wait(2);

        s.Cluster.Finish(new ClusterRestore(s.Admin, s.Contact, target, FeedStage.Timeout, false, null, default)
            .RunAsync(backup.Name));

        Assert.Equal(20, Find(s, new("Oslo") { CatchUp = true }).Length);
        Assert.Empty(Entries(s).Intersect(former));
    });

    [Fact]
    [Trait("Level", "Soak")]
    public void A_linked_site_builds_its_own_index_and_can_drop_it_in_both() => TwoSites.Run(s =>
    {
        s.Finish(s.East.Client.OverwriteAsync("a", System.Text.Encoding.UTF8.GetBytes(Oslo)));
        s.Finish(s.East.Admin.DeclareIndexAsync(s.East.Contact, Bucket, Name, new("city"), Limit));
        s.Link();
        s.Wait(5);
        s.Cut();
        s.Finish(s.West.Client.OverwriteAsync("b", System.Text.Encoding.UTF8.GetBytes(Oslo)));
        s.Wait(1);
        Assert.Equal(
            2, s.West.Cluster.Run(s.West.Client.DeclaredIndex(Bucket, Name).FindPageAsync("Oslo"), Limit).Items.Count);

        s.Finish(s.West.Admin.DropIndexAsync(s.West.Contact, Bucket, Name, Limit));
        s.Wan.Heal();
        s.Wait(10);
        Assert.Empty(IndexGeneration.DeclaredIn(s.East.Cluster.State));
    });

    private static void Declare(FeedStage s, string path) =>
        s.Cluster.Finish(s.Admin.DeclareIndexAsync(s.Contact, Bucket, Name, new(path), FeedStage.Timeout));

    private static IndexInfo Info(FeedStage s) =>
        s.Cluster.Run(s.Admin.IndexesAsync(s.Contact, FeedStage.Timeout), Limit).Single();

    private static DynamoKey[] Entries(FeedStage s) =>
        s.Cluster.Run(s.Client.ListAsync(IndexBucket.Of(s.Cluster.Name)).ToArrayAsync().AsTask(), Limit);

    private static string[] Find(FeedStage s, IndexQuery query) => s.Cluster.Run(
        s.Consumer.DeclaredIndex(Bucket, Name).FindAsync(query).Select(item => $"{item.Key}").Order().ToArrayAsync()
            .AsTask(), Limit);
}
