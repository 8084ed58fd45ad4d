using Dynamo.Client.Sessions;
using Dynamo.Client.Typed;
using Dynamo.Core.Versioning;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

/// <summary>Typed collections, and sessions with items.</summary>
public sealed partial class TypedCallsTests
{
    private static readonly DynamoKey Customer = new("c17", "shop");

    private DynamoCollection<string> Orders => Texts.Collection("c17");

    [Fact]
    public void A_collection_has_every_operation_of_a_bucket_but_the_listing() => Assert.Equal(
        [nameof(Texts.ListAsync)],
        Texts.GetType().GetMethods().Select(method => method.Name).Where(name =>
            name.EndsWith("Async", StringComparison.Ordinal))
            .Except(Orders.GetType().GetMethods().Select(method => method.Name)));

    [Fact]
    public async Task Each_operation_of_a_collection_addresses_its_item()
    {
        Script.Get = _ => Task.FromResult(Holding("a"));
        (Func<Task> Run, string Calls)[] operations =
        [
            (() => Orders.GetAsync("7"), "Get"),
            (() => Orders.TryGetAsync("7"), "Get"),
            (() => Orders.GetBatchAsync(["7"]), "Get"),
            (async () => Assert.Equal("7", (await Orders.GetManyAsync(["7"]).SingleAsync()).Sort), "Get"),
            (() => Orders.PutAsync("7", "b", default), "Put"),
            (() => Orders.TryPutAsync("7", "b", default), "Put"),
            (() => Orders.WriteAllAsync(new Dictionary<DynamoSortKey, string> { ["7"] = "b" }), "Overwrite"),
            (() => Orders.WriteAllAsync(AsyncEnumerable.Repeat(new KeyValuePair<DynamoSortKey, string>("7", "b"), 1)), "Overwrite"),
            (() => Orders.OverwriteAsync("7", "b"), "Overwrite"),
            (() => Orders.PutIfAbsentAsync("7", "b"), "PutIfAbsent"),
            (() => Orders.PutIfUnchangedAsync("7", "b", default), "PutIfUnchanged"),
            (() => Orders.UpdateAsync("7", text => text + "b"), "Get PutIfUnchanged"),
            (() => Orders.UpdateKeepingTtlAsync("7", text => text + "b"), "Get PutIfUnchanged"),
            (() => Orders.UpdateIfAsync("7", _ => true, text => text + "b"), "Get PutIfUnchanged"),
            (() => Orders.UpdateIfAsync("7", _ => false, text => text + "b"), "Get"),
            (() => Orders.RemoveAsync("7"), "Remove"),
            (() => Orders.DeleteAsync("7", default), "Delete"),
            (() => Orders.DeleteIfUnchangedAsync("7", default), "DeleteIfUnchanged"),
        ];
        foreach (var (run, calls) in operations)
        {
            Script.Calls.Clear();
            await run();
            Assert.Equal(calls.Split(' ').Select(call => ($"{call}Async", (object?)Item("7").Key)), Script.Calls);
        }
    }

    [Fact]
    public async Task A_typed_query_resolves_siblings_and_keeps_contexts_and_sort_keys()
    {
        var context = ContextOf(Customer, counter: 1);
        var conflict = new DynamoItem(Item("2").Key, Holding("b", "c") with { Context = context, MayBeStale = true });
        Script.Page = new([conflict, Item("1", "a")], null) { MayBeStale = true };
        var orders = _client.Bucket("shop", DynamoCodec.Text, ConflictResolver.Of<string>(string.Concat)).Collection("c17");
        VersionedItem<string>[] expected = [new("2", "bc", context, 2) { MayBeStale = true }, new("1", "a", default, 1)];

        Assert.Equal(expected, await orders.QueryAsync().ToArrayAsync());
        var page = await orders.QueryPageAsync(all => all with { Descending = true, Limit = 2 }, "token");
        Assert.Equal(expected, page.Items);
        Assert.Equal(("after token", true), (page.Next, page.MayBeStale));
        Assert.Equal(
            [new DynamoQuery(Customer), new DynamoQuery(Customer) { Descending = true, Limit = 2 }],
            Script.Calls.Select(call => call.Subject));
        await Assert.ThrowsAsync<ArgumentException>(() => orders.QueryPageAsync(_ => new DynamoQuery("other")));
    }

    [Fact]
    public async Task With_errors_per_item_an_unreadable_item_spoils_no_other()
    {
        Script.Page = new([Item("1", "no JSON"), Item("2", "6", "7"), Item("3", "8")], null);
        var numbers = _client.Bucket("shop", DynamoCodec.Document<int>()).Collection("c17");

        var items = await numbers.QueryAsync(all => all with { ErrorsPerItem = true }).ToArrayAsync();

        Assert.Same(Assert.IsType<DynamoFormatException>(items[0].Error), Assert.Throws<DynamoFormatException>(() => items[0].Value));
        Assert.IsType<DynamoConflictException>(items[1].Error);
        Assert.Contains("Error = ", $"{items[1]}", StringComparison.Ordinal);
        Assert.Equal((8, null), (items[2].Value, items[2].Error));
    }

    [Fact]
    public async Task A_typed_query_names_the_item_that_it_cannot_resolve_or_decode()
    {
        Script.Page = new([Item("1", "5"), Item("2", "b", "c")], null);
        var conflict = await Assert.ThrowsAsync<DynamoConflictException>(() => Orders.QueryPageAsync());
        Assert.Equal(
            "the item shop/c17[2] has 2 siblings and no conflict resolver: pass a ConflictResolver to Bucket(), "
                + "or replace them with OverwriteAsync",
            conflict.Message);
        var numbers = _client.Bucket("shop", DynamoCodec.Document<int>()).Collection("c17");
        var format = await Assert.ThrowsAsync<DynamoFormatException>(() => numbers.QueryPageAsync());
        Assert.StartsWith("the item shop/c17[2]: ", format.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_typed_listing_fails_at_an_item()
    {
        Script.Page = new([new(Customer, Missing), Item("1")], null);
        await using var keys = Texts.ListAsync().GetAsyncEnumerator();
        Assert.True(await keys.MoveNextAsync());
        var failed = await Assert.ThrowsAsync<DynamoBadRequestException>(() => keys.MoveNextAsync().AsTask());
        Assert.Contains("cannot list the item shop/c17[1]", failed.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_session_keeps_a_context_for_each_item()
    {
        // A session that confused the keys would take the lower counters for stale reads.
        var counters = new Dictionary<DynamoKey, int> { [Item("1").Key] = 3, [Item("2").Key] = 2, [Customer] = 1 };
        Script.Get = key => Task.FromResult(Holding("a") with { Context = ContextOf(key, counters[key]) });
        var session = _client.Session();
        foreach (var key in counters.Keys) await session.GetAsync(key);
        Assert.All(counters, seen => Assert.Equal(ContextOf(seen.Key, seen.Value), session.ContextOf(seen.Key)));
    }

    private static DynamoItem Item(DynamoSortKey sort, params string[] values) =>
        new(Customer with { Sort = sort }, Holding(values));

    private static DynamoContext ContextOf(DynamoKey key, int counter)
    {
        var contexts = new ContextToken("secret"u8);
        var token = contexts.Seal(CausalContext.Of([Given.Dot(1, 1, (uint)counter)], []), key.ToStorageKey());
        return DynamoContext.Parse(ContextToken.ToText(token));
    }
}
