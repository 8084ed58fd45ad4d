using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Client.Syntax;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Indexes;

public sealed class SortFieldTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_record_is_found_at_its_new_place_before_the_follower_has_moved_it(bool isDeclared) => Run(s =>
    {
        var index = new IndexStage(s, isDeclared);
        index.Put("ada", 1);
        index.Put("bob", 5);
        index.CatchUp();

        index.Put("ada", 9);
        Assert.Equal("bob ada", index.Find());
        index.Put("ada", 2);
        Assert.Equal("ada bob", index.Find());
        s.Wait(1);
        Assert.Equal("ada bob", index.Find());
    });

    [Fact]
    public void A_record_that_has_moved_past_the_page_comes_in_a_later_one() => Run(s =>
    {
        var index = new IndexStage(s, isDeclared: false);
        foreach (var (orders, key) in "ada bob cy dan".Split(' ').Index()) index.Put(key, orders);
        index.CatchUp();

        index.Put("ada", 9);

        Assert.Equal("bob cy dan ada", index.Find(pageSize: 1));
    });

    [Fact]
    public void A_sweep_writes_the_successor_of_an_entry_that_it_deletes() => Run(s =>
    {
        var index = new IndexStage(s, isDeclared: false);
        index.Put("ada", 1);
        index.CatchUp();
        index.Put("ada", 9);

        index.Sweep();

        Assert.Equal("ada", index.Find());
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_key_with_siblings_comes_once_and_its_resolved_value_is_within_the_bounds(bool isDeclared) => Run(s =>
    {
        var index = new IndexStage(s, isDeclared);
        foreach (var (key, orders) in new[] { ("ada", 1), ("ada", 90), ("bob", 3), ("cy", 4) })
            s.Cluster.Finish(s.Client.PutAsync(key, IndexStage.Bytes(orders), DynamoContext.None));
        index.CatchUp();

        Assert.Equal("bob cy", index.Find(maxOrders: 5));
        Assert.Equal(["ada", "bob", "cy"], index.Find(pageSize: 2).Split(' ').Order());
    });

    [Fact]
    public void A_new_declaration_reads_the_times_of_PostgreSQL() => Run(s =>
    {
        s.Put(["a"], """{"city":"Oslo","at":"2030-01-31 09:30:00+02"}""");
        var declaration = new Core.Indexes.IndexDeclaration("city") { SortPath = "at", SortType = Core.Indexes.IndexSortType.Time };
        s.Cluster.Finish(s.Admin.DeclareIndexAsync(s.Contact, Bucket, "at", declaration, Limit));

        var query = new IndexQuery("Oslo") { From = "2030-01-31T07:30:00Z", To = "2030-01-31 07:30:00+00" };

        Assert.Single(s.Cluster.Run(s.Consumer.DeclaredIndex(Bucket, "at").FindPageAsync(query), Limit).Items);
        Assert.Equal(declaration, s.Cluster.Run(s.Admin.IndexesAsync(s.Contact, Limit), Limit).Single().Declaration);
    });
}
