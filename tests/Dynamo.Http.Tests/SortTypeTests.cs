using System.Text.Json;

namespace Dynamo.Http.Tests;

/// <summary>Sort keys and bounds that a request writes as numbers, times and tuples.</summary>
public sealed class SortTypeTests(HttpNode node) : IClassFixture<HttpNode>
{
    private const string TimeAndNumber = "sort-type=time&sort-type=number";
    private static readonly (string, string) Wrapper = ("Accept", "application/vnd.dynamo.key+json");
    private readonly string _bucket = $"/buckets/{Guid.NewGuid()}";

    [Fact]
    public async Task An_item_has_its_stored_sort_key_and_the_decoded_one()
    {
        await node.PutAsync($"{_bucket}/keys/k?sort=12.50&sort-type=number", "v");
        await node.PostAsync($"{_bucket}/counters/k?sort=-1&sort-type=number", """{"by":5}""");

        var typed = await node.GetAsync($"{_bucket}/keys/k?sort=1.25e1&sort-type=number", Wrapper);
        var plain = await node.GetAsync($"{_bucket}/keys/k?sort=p501125", Wrapper);

        Assert.StartsWith("""{"key":"k","sort":"p501125","sortValue":"12.5","values":["v"]""", typed.Text);
        Assert.StartsWith("""{"key":"k","sort":"p501125","values":["v"]""", plain.Text);
        Assert.Equal(["-1", "12.5"], await FindAsync("sort-type=number"));
        Assert.Equal(200, (await node.SendAsync("DELETE", $"{_bucket}/keys/k?sort=12.5&sort-type=number", null)).Status);
        Assert.Equal(["-1"], await FindAsync("sort-type=number"));
    }

    [Theory]
    [InlineData("from=2030-06-01T09:00:00Z", 2)]
    [InlineData("above=2030-06-01T09:00:00Z", 1)]
    [InlineData("to=2030-06-01T11:00%2B02:00", 2)]
    [InlineData("below=2030-06-01+09:00", 1)]
    [InlineData("prefix=2030-06-01T09", 2)]
    public async Task Times_are_bounded_by_their_instants(string range, int count)
    {
        foreach (var time in (string[])["08:59:59.5", "09:00:00", "09:00:00.25"])
            await node.PutAsync($"{_bucket}/keys/k?sort=2030-06-01T{time}Z&sort-type=time", "v");

        Assert.Equal(count, (await FindAsync($"{range}&sort-type=time")).Length);
        var deleted = await node.SendAsync("DELETE", $"{_bucket}/collections/k?{range}&sort-type=time", null);
        Assert.Equal($$"""{"deleted":{{count}}}""", deleted.Text);
    }

    [Fact]
    public async Task A_tuple_repeats_its_parameters_and_a_shorter_bound_stands_for_all_that_begin_with_it()
    {
        await node.PutAsync($"{_bucket}/keys/k?sort=2030-01-31&sort=10&{TimeAndNumber}", "v");
        await node.PutAsync($"{_bucket}/keys/k?sort=2030-01-31&sort=9&{TimeAndNumber}", "v");

        var page = await node.GetAsync($"{_bucket}/collections/k?above=2030-01-31&above=9&to=2030-01-31&{TimeAndNumber}");

        var item = Assert.Single(page.Json.GetProperty("items").EnumerateArray());
        Assert.Equal("2030-01-31T00:00:00.0000000Z 10", item.GetProperty("sortValue").GetString());
        Assert.Equal("""["2030-01-31T00:00:00.0000000Z","10"]""", item.GetProperty("sortParts").GetRawText());
    }

    [Fact]
    public async Task A_batch_writes_all_its_sort_keys_in_the_type_of_its_request()
    {
        var put = await node.PostAsync($"{_bucket}/batch-put?sort-type=number", """
            {"items":[{"key":"k","sort":"10","value":"ten"},{"key":"k","sortParts":["9","a b"],"value":"nine"}]}
            """);
        var got = await node.PostAsync($"{_bucket}/batch-get?sort-type=number", """
            {"items":[{"key":"k","sort":"1e1"},{"key":"k","sortParts":["9.0","a b"]}]}
            """);

        string[] expected = ["200 p5011 10", "200 p5009 a!20b 9 a b"];
        Assert.Equal(expected, ResultsOf(put));
        Assert.Equal(expected, ResultsOf(got));

        static IEnumerable<string> ResultsOf(Answered batch) => batch.Json.GetProperty("results").EnumerateArray()
            .Select(item => $"{item.GetProperty("status")} {item.GetProperty("sort")} {item.GetProperty("sortValue")}");
    }

    [Theory]
    [InlineData("?sort-type=number", "\"sort\":\"ten\"", "sort: 'ten' is not a number")]
    [InlineData("?sort-type=number", "\"sort\":\"1.0\"", "given more than once")]
    [InlineData("?sort-type=number", "\"sortParts\":[]", "'sort-type' requires 'sortParts'")]
    [InlineData("?sort-type=number", "\"sort\":\"2\",\"sortParts\":[\"2\"]", "takes the place of sort")]
    [InlineData("", "\"sortParts\":[\"2\"]", "needs sort-type")]
    public async Task A_batch_with_a_bad_sort_key_writes_nothing(string query, string sort, string cause)
    {
        var body = $$"""{"items":[{"key":"k","sort":"1","value":"v"},{"key":"k",{{sort}},"value":"v"}]}""";

        HttpNode.AssertProblem(await node.PostAsync($"{_bucket}/batch-put{query}", body), 400, cause);
        Assert.Empty(await FindAsync("sort-type=text"));
    }

    [Theory]
    [InlineData("collections/k?from=100", "from", "write it as a number, with sort-type=number")]
    [InlineData("collections/k?below=100", "below", "use sort-type=text")]
    [InlineData("collections/k?from=2030-01-31&sort-type=time", "from", "with sort-type=number")]
    [InlineData("collections/k?from=2030-01-31T09:30:00+01:00&sort-type=time", "from", "a plus sign is %2B")]
    [InlineData("collections/k?from=%FF&sort-type=number", "from", "is not a number")]
    [InlineData("collections/k?prefix=1&sort-type=number", "prefix", "does not apply to numbers")]
    [InlineData("collections/k?from=a&from=b", "from", "given more than once")]
    [InlineData("collections/k?limit=1&limit=2&sort-type=text", "limit", "given more than once")]
    [InlineData("collections/k?sort-type=date", "sort-type", "text, hex, number or time")]
    [InlineData("keys/k?sort-type=number", "sort-type", "requires 'sort'")]
    [InlineData("keys/k?sort=1&sort-type=number&sort-type=number", "sort-type", "more often than 'sort'")]
    [InlineData("indexes/i?term=a&sort-type=number", "sort-type", "unknown parameter")]
    public async Task A_refusal_names_the_parameter_to_use(string path, string field, string cure)
    {
        await node.PutAsync($"{_bucket}/keys/k?sort=5&sort-type=number", "v");

        var refusal = await node.GetAsync($"{_bucket}/{path}");

        HttpNode.AssertProblem(refusal, 400, cure);
        Assert.Equal(field, refusal.Json.GetProperty("field").GetString());
    }

    [Fact]
    public async Task Text_that_looks_encoded_takes_any_bound_as_text()
    {
        await node.PutAsync($"{_bucket}/keys/k?sort=p1239", "v");

        Assert.Equal(["p1239"], await FindAsync("from=a&sort-type=text"));
    }

    private async Task<string[]> FindAsync(string query)
    {
        var page = await node.GetAsync($"{_bucket}/collections/k?{query}");
        Assert.True(page.Status == 200, page.Text);
        return [.. page.Json.GetProperty("items").EnumerateArray().Select(ValueOf)];

        static string ValueOf(JsonElement item) => item.GetProperty("sortValue").GetString()!;
    }
}
