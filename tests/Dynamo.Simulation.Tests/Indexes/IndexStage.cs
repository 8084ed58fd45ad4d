using System.Text;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Indexes;
using Dynamo.Client.Syntax;
using Dynamo.Client.Typed;
using Dynamo.Core.Indexes;
using Dynamo.Simulation.Tests.Feeds;
using static Dynamo.Simulation.Tests.Feeds.FeedStage;

namespace Dynamo.Simulation.Tests.Indexes;

/// <summary>Customers by city and number of orders, in an index of either kind.</summary>
internal sealed class IndexStage
{
    public const string Name = "city";

    public static readonly IndexDeclaration Declaration = new("city") { SortPath = "orders", SortType = IndexSortType.Number };

    private readonly FeedStage _stage;
    private readonly DynamoBucket<Customer> _customers;
    private readonly DynamoIndex<Customer>? _function;

    public IndexStage(FeedStage stage, bool isDeclared, DynamoClient? finder = null)
    {
        _stage = stage;
        _customers = (finder ?? stage.Consumer).Bucket(
            Bucket, DynamoCodec.Document<Customer>(), ConflictResolver.LastWriter((Customer one) => one.Orders));
        if (isDeclared) stage.Cluster.Finish(stage.Admin.DeclareIndexAsync(stage.Contact, Bucket, Name, Declaration, Limit));
        else _function = _customers.Index(Name, one => [new IndexTerm(one.City, DynamoSortKey.FromNumber(one.Orders))]);
    }

    public IndexInfo Info => _stage.Cluster.Run(_stage.Admin.IndexesAsync(_stage.Contact, FeedStage.Timeout), Limit)[0];

    public IndexState State =>
        _stage.Cluster.Run(_function?.StatusAsync() ?? _customers.DeclaredIndex(Name).StatusAsync(), Limit).State;

    public static string Json(int orders, string city = "Oslo") => $$"""{"city":"{{city}}","orders":{{orders}}}""";

    public static byte[] Bytes(int orders) => Encoding.UTF8.GetBytes(Json(orders));

    /// <summary>Returns at the acknowledgement, before any follower has heard of the write.</summary>
    public void Put(string key, int orders) => _stage.Cluster.Finish(_stage.Client.OverwriteAsync(key, Bytes(orders)));

    public void CatchUp() => _stage.Cluster.Finish(
        _function?.CatchUpAsync()
            ?? _customers.DeclaredIndex(Name).FindPageAsync(new("") { CatchUp = true, Timeout = Limit }));

    public void Sweep() => _stage.Cluster.Finish(_function!.SweepAsync());

    /// <returns>The keys of all pages, joined by spaces.</returns>
    public string Find(int pageSize = 100, int? maxOrders = null)
    {
        var keys = new List<string>();
        for (var token = ""; token is not null;)
        {
            var reading = _function?.FindPageAsync("Oslo", Select, token)
                ?? _customers.DeclaredIndex(Name).FindPageAsync(new("Oslo") { Limit = pageSize, To = maxOrders?.ToString() }, token);
            (var matches, token) = _stage.Cluster.Run(reading, Limit);
            Assert.InRange(matches.Count, 0, pageSize);
            keys.AddRange(matches.Select(match => match.Key));
        }
        return string.Join(' ', keys);

        DynamoQuery Select(DynamoQuery all) =>
            all with { Limit = pageSize, To = maxOrders is { } max ? DynamoSortKey.FromNumber(max) : default(DynamoSortKey?) };
    }

    private sealed record Customer(string City, int Orders);
}
