using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.Feeds;
using Dynamo.Simulation.Tests.Links;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Indexes;

public sealed class LinkedIndexTests
{
    private const string Name = IndexStage.Name;

    [Fact]
    [Trait("Level", "Soak")]
    public void Entries_cross_no_link_and_are_in_no_listing_of_buckets() => TwoSites.Run(s =>
    {
        Declare(s);
        s.Link();
        Assert.All([s.East, s.West], side => Assert.Equal(1, Count(s, side.Client)));
        s.Sync();

        Assert.Equal((0, 0), (CopiesOf(s.West, "indexes.east"), CopiesOf(s.East, "indexes.west")));
        Assert.Equal([Bucket], s.East.Cluster.Run(s.East.Client.ListBucketsAsync().ToArrayAsync().AsTask(), Limit));
        Assert.Empty(s.East.Info.Buckets);
    });

    [Fact]
    public void A_site_purges_its_copies_of_foreign_entries_and_nothing_else() => TwoSites.Run(s =>
    {
        Declare(s);
        s.Link();
        var function = s.West.Client.Bucket(Bucket, DynamoCodec.Text).Index("all", _ => ["any"]);
        s.Finish(function.CatchUpAsync());
        var entries = s.East.Cluster.Nodes[0].Engine!.ListKeys(KeyRange.All, StorageKey.EncodedStart("indexes.east", []), 100);
        StorageKey[] others = [StorageKey.Of("indexes.east", "a note"u8), StorageKey.Of("indexes.north", "b i 1 cursor"u8)];
        foreach (var node in s.West.Cluster.Members)
        {
            s.Finish(node.Engine!.WriteAsync([.. entries.Select(entry => entry.Key).Concat(others)
                .Select(key => new MergeIn(new(key), Value("copy", store: 7), ConflictMode.Siblings))]));
        }

        s.Wait(30);

        Assert.Equal((3, 3), (CopiesOf(s.West, "indexes.east"), CopiesOf(s.West, "indexes.north")));
        Assert.All([s.East, s.West], side => Assert.Equal(1, Count(s, side.Client)));
        Assert.Single(s.West.Cluster.Run(function.FindPageAsync("any"), Limit).Matches);
    });

    [Fact]
    public void A_linked_site_builds_its_index_where_the_last_write_wins_by_default() => TwoSites.Run(
        s =>
        {
            s.Link();
            Declare(s);
            s.Wait(5);
            Assert.Equal(1, Count(s, s.West.Client));
        },
        both: "dynamo.bucket.conflicts = last-write-wins");

    [Fact]
    public void A_client_that_has_failed_over_uses_the_index_of_that_site() => TwoSites.Run(s =>
    {
        Declare(s);
        s.Link();
        var client = s.East.Cluster.Client("app", true, change: options => options with { Failover = [$"{s.West.Contact}"] });
        Assert.Equal(1, Count(s, client));
        foreach (var node in s.East.Cluster.Members.ToArray()) s.East.Cluster.Kill(node, losesTail: false);
        s.Wait(20);
        s.Finish(client.OverwriteAsync("bob", IndexStage.Bytes(2)));

        Assert.Equal(2, Count(s, client, catchesUp: true));
    });

    [Fact]
    public void An_index_is_incomplete_until_it_has_the_keys_that_seeded_its_bucket() => TwoSites.Run(s =>
    {
        s.Finish(s.West.Admin.SetFeedAsync(s.West.Contact, Bucket, TimeSpan.FromHours(1), Limit));
        var function = s.West.Client.Bucket(Bucket, DynamoCodec.Text).Index("all", _ => ["any"]);
        s.Finish(function.CatchUpAsync());
        s.Finish(s.East.Client.OverwriteAsync("ada", IndexStage.Bytes(1)));
        s.Link();
        s.Wait(5);

        IndexTests.AssertIncomplete("filled", () => s.Finish(function.FindPageAsync("any")));
        s.Finish(function.CatchUpAsync());
        Assert.Single(s.West.Cluster.Run(function.FindPageAsync("any"), Limit).Matches);
    });

    private static void Declare(TwoSites s)
    {
        s.Finish(s.East.Client.OverwriteAsync("ada", IndexStage.Bytes(1)));
        s.Finish(s.East.Admin.DeclareIndexAsync(s.East.Contact, Bucket, Name, IndexStage.Declaration, Limit));
    }

    private static int Count(TwoSites s, DynamoClient client, bool catchesUp = false)
    {
        var query = new IndexQuery("Oslo") { CatchUp = catchesUp, Timeout = TimeSpan.FromSeconds(20) };
        return s.East.Cluster.Run(client.DeclaredIndex(Bucket, Name).FindPageAsync(query), Limit).Items.Count;
    }

    private static int CopiesOf(TwoSites.Side side, string bucket) => side.Cluster.Members.Sum(
        node => node.Engine!.ListKeys(KeyRange.All, StorageKey.EncodedStart(bucket, []), 100).Count);
}
