using Dynamo.Client;
using Dynamo.Client.Indexes;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Indexes;

public sealed class LookupShareTests
{
    private const int Floods = 16;
    private const int Matches = 50;

    [Theory]
    [InlineData("quiet", true)]
    [InlineData("loud", false)]
    public void A_lookup_overtakes_only_the_lookups_of_another_party(string party, bool overtakes) => Run(stage =>
    {
        stage.Put([.. Enumerable.Range(0, Matches).Select(i => $"k{i}")], IndexStage.Json(orders: 1));
        var customers = new IndexStage(stage, isDeclared: true);
        customers.CatchUp();
        // The first lookup learns the records' size, so later ones read all of them at once.
        customers.Find();
        stage.Wait(10);
        var index = stage.Consumer.DeclaredIndex(Bucket, IndexStage.Name);

        Task[] flood = [.. Enumerable.Range(0, Floods).Select(_ => index.FindPageAsync(new("Oslo") { Party = "loud" }))];
        var page = stage.Cluster.Run(index.FindPageAsync(new("Oslo") { Party = party, Limit = 1 }), Limit);

        Assert.Single(page.Items);
        Assert.Equal(overtakes, flood.Count(lookup => lookup.IsCompleted) < Floods / 4);
        stage.Cluster.Finish(Task.WhenAll(flood));
    });
}
