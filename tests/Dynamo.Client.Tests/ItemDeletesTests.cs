using System.Reflection;
using Dynamo.Client.Bulk;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Typed;

namespace Dynamo.Client.Tests;

/// <summary>The deletion of a collection's items.</summary>
public sealed class ItemDeletesTests(OneNode node) : IClassFixture<OneNode>
{
    private readonly DynamoKey _key = new($"{Guid.NewGuid()}", "orders");

    [Fact]
    public async Task A_range_or_all_items_go_with_their_siblings_whatever_they_hold()
    {
        const int items = 1200;
        await node.Client.WriteAllAsync(
            AsyncEnumerable.Range(0, items).Select(i => BulkWrite.Overwrite(_key with { Sort = $"a{i}" }, new byte[1])));
        await node.Client.PutAsync(_key with { Sort = "a0" }, "sibling"u8.ToArray(), DynamoContext.None);
        await node.Client.ApplyAsync(_key with { Sort = "b" }, DynamoUpdate.Increment());
        await node.Client.OverwriteAsync(_key, "plain"u8.ToArray());
        var typed = node.Client.Bucket(_key.Bucket, DynamoCodec.Document<int>())
            .Collection(System.Text.Encoding.UTF8.GetString(_key.Bytes.Span));

        Assert.Equal(items, await typed.DeleteItemsAsync(all => all with { Prefix = "a" }));
        Assert.Equal("b", $"{Assert.Single(await node.Client.QueryAsync(new(_key)).ToListAsync()).Sort}");
        Assert.Equal(1, await node.Client.DeleteItemsAsync(new(_key)));
        Assert.Equal(0, await node.Client.DeleteItemsAsync(new(_key)));
        Assert.True((await node.Client.GetAsync(_key)).IsFound);
    }

    [Fact]
    public async Task An_empty_prefix_or_bound_deletes_nothing()
    {
        await node.Client.OverwriteAsync(_key with { Sort = "a" }, new byte[1]);
        var all = new DynamoQuery(_key);
        DynamoQuery[] queries =
        [
            all with { Prefix = "" }, all with { From = "" }, all with { Above = "" }, all with { To = "" },
            all with { Below = "" },
        ];

        foreach (var query in queries)
            await Assert.ThrowsAsync<DynamoBadRequestException>(() => node.Client.DeleteItemsAsync(query));

        Assert.True((await node.Client.GetAsync(_key with { Sort = "a" })).IsFound);
    }

    [Fact]
    public async Task A_bound_in_another_encoding_deletes_nothing()
    {
        await node.Client.OverwriteAsync(_key with { Sort = DynamoSortKey.FromNumber(1) }, new byte[1]);

        var refusal = await Assert.ThrowsAsync<DynamoBadRequestException>(
            () => node.Client.DeleteItemsAsync(new(_key) { Above = "27" }));

        Assert.Equal("above", refusal.Field);
        Assert.Equal(1, await node.Client.DeleteItemsAsync(new(_key) { Prefix = "p", To = DynamoSortKey.FromNumber(27) }));
    }

    [Theory]
    [InlineData("2030-01-01T09:30:00.0000000Z", "3600")]
    [InlineData("1893456000", "2020-01-01T00:00:00.0000000Z")]
    [InlineData("0100", "p50112")]
    public async Task A_bound_that_sorts_above_all_items_only_as_bytes_deletes_nothing(string sort, string bound)
    {
        await node.Client.OverwriteAsync(_key with { Sort = sort }, new byte[1]);

        await Assert.ThrowsAsync<DynamoBadRequestException>(() => node.Client.DeleteItemsAsync(new(_key) { Below = bound }));

        Assert.Equal(1, await node.Client.QueryAsync(new(_key)).CountAsync());
    }

    [Fact]
    public async Task A_first_item_of_another_shape_does_not_turn_the_check_of_the_bounds_off()
    {
        foreach (var sort in new[] { "#profile", DynamoSortKey.FromTime(DateTimeOffset.UnixEpoch) })
            await node.Client.OverwriteAsync(_key with { Sort = sort }, new byte[1]);

        await Assert.ThrowsAsync<DynamoBadRequestException>(
            () => node.Client.DeleteItemsAsync(new(_key) { From = "1970-", Below = "90d" }));

        Assert.Equal(2, await node.Client.QueryAsync(new(_key)).CountAsync());
    }

    [Fact]
    public async Task A_plain_number_does_not_delete_the_text_before_encoded_numbers()
    {
        foreach (var sort in new[] { "#profile", DynamoSortKey.FromNumber(5) })
            await node.Client.OverwriteAsync(_key with { Sort = sort }, new byte[1]);

        await Assert.ThrowsAsync<DynamoBadRequestException>(() => node.Client.DeleteItemsAsync(new(_key) { Below = "100" }));

        Assert.Equal(2, await node.Client.QueryAsync(new(_key)).CountAsync());
    }

    [Fact]
    public async Task An_item_of_a_linearizable_bucket_that_has_changed_since_the_query_is_read_again()
    {
        var (client, script) = ScriptWithItems(1);
        script.WriteFailures.Enqueue(new DynamoConditionException("the key has changed", default));

        Assert.Equal(1, await client.DeleteItemsAsync(new(_key)));

        Assert.Equal(nameof(IDynamoClient.RemoveAsync), script.Calls.Last().Method);
    }

    [Fact]
    public async Task A_failure_after_a_delete_may_have_taken_effect_and_has_the_count()
    {
        var (client, script) = ScriptWithItems(3);
        var items = script.Page.Items.ToAsyncEnumerable().Select((item, index) =>
        {
            if (index == 2) script.WriteFailures.Enqueue(new DynamoOverloadedException("busy"));
            return item;
        });

        var error = await Assert.ThrowsAnyAsync<DynamoException>(() => new ItemDeleter(client, null, default).RunAsync(items));

        Assert.True(error.MayHaveTakenEffect);
        Assert.StartsWith("items may remain after 2 were deleted", error.Message);
    }

    private (IDynamoClient Client, TypedCallsTests.ScriptedClient Script) ScriptWithItems(int count)
    {
        var client = DispatchProxy.Create<IDynamoClient, TypedCallsTests.ScriptedClient>();
        var script = (TypedCallsTests.ScriptedClient)client;
        var found = new GetResult([new byte[1]], default, 2);
        var items = Enumerable.Range(0, count).Select(i => new DynamoItem(_key with { Sort = $"{i}" }, found));
        script.Page = new([.. items], null);
        return (client, script);
    }
}
