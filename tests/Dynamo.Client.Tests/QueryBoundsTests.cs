namespace Dynamo.Client.Tests;

/// <summary>The item by which a query judges its bounds.</summary>
public sealed class QueryBoundsTests(OneNode node) : IClassFixture<OneNode>
{
    private readonly DynamoQuery _all = new(new($"{Guid.NewGuid()}", "orders"));

    [Fact]
    public async Task A_bound_in_another_encoding_is_refused_whether_it_selects_all_items_or_none()
    {
        await PutAsync(DynamoSortKey.FromNumber(5), DynamoSortKey.FromNumber(500));

        foreach (var query in (DynamoQuery[])[_all with { From = "100" }, _all with { Below = "100" }])
        {
            var refusal = await Assert.ThrowsAsync<DynamoBadRequestException>(() => node.Client.QueryPageAsync(query));
            Assert.Contains("DynamoSortKey.FromNumber", refusal.Message);
        }
        Assert.Equal(["p5025"], await FindAsync(_all with { From = DynamoSortKey.FromNumber(100) }));
    }

    [Fact]
    public async Task Text_that_looks_encoded_takes_any_bound_on_request()
    {
        await PutAsync("p1239", "q7");

        await Assert.ThrowsAsync<DynamoBadRequestException>(() => FindAsync(_all with { From = "a" }));
        Assert.Equal(["p1239", "q7"], await FindAsync(_all with { From = "a", BoundsAreText = true }));
    }

    [Fact]
    public async Task An_empty_range_of_tuples_is_judged_by_those_with_its_first_part()
    {
        await PutAsync("name ann", DynamoSortKey.FromParts("order", DynamoSortKey.FromNumber(5)), "tag red");

        Assert.Empty(await FindAsync(_all with { From = "name b", Below = "name c" }));
        await Assert.ThrowsAsync<DynamoBadRequestException>(() => FindAsync(_all with { From = "order 1", To = "order 9" }));
    }

    private async Task<string[]> FindAsync(DynamoQuery query) =>
        await node.Client.QueryAsync(query).Select(item => $"{item.Sort}").ToArrayAsync();

    private async Task PutAsync(params DynamoSortKey[] sortKeys)
    {
        foreach (var sort in sortKeys) await node.Client.OverwriteAsync(_all.Collection with { Sort = sort }, new byte[1]);
    }
}
