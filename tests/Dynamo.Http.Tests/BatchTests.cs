using System.Text.Json;

namespace Dynamo.Http.Tests;

public sealed class BatchTests(HttpNode node) : IClassFixture<HttpNode>
{
    private readonly string _bucket = $"/buckets/{Guid.NewGuid()}";

    [Fact]
    public async Task Each_key_has_its_own_result()
    {
        await node.PutAsync($"{_bucket}/keys/two", "first");
        var put = await node.PostAsync($"{_bucket}/batch-put?ttl=1h", $$"""
            {"items":[{"key":{"base64":"/wA="},"value":"","contentType":"a/b","ttl":"never"},{"key":"two","value":"v"},
            {"key":"","value":"v"},{"key":"a","value":"v","ttl":"1"},{"key":"b","value":"v","context":"?"},
            {"key":"c","value":"v","contentType":"a\r\nb"},{"key":"d","value":"{{new string('x', 65537)}}"}]}
            """);
        Assert.Equal(["200", "200", "400", "400", "400", "400", "413"], Column(put, "status"));

        var got = await node.PostAsync($"{_bucket}/batch-get", """{"keys":[{"base64":"/wA="},"two","a",""]}""");
        Assert.Equal(["200", "300", "404", "400"], Column(got, "status"));
        Assert.Equal("""[{"contentType":"a/b"}]""", Column(got, "metadata")[0]);
        Assert.Contains("""{"ttlMs":3""", Column(got, "metadata")[1]);

        var resolved = new { key = "two", value = "both", context = Column(got, "context")[1] };
        await PostAsync("batch-put", new { items = new[] { resolved } });
        Assert.Equal("both", (await node.GetAsync($"{_bucket}/keys/two")).Text);
    }

    [Fact]
    public async Task A_full_batch_is_written_twice_read_in_order_and_listed_with_values()
    {
        var keys = Enumerable.Range(0, 1000).Select(i => $"{i:000}").ToArray();
        var values = keys.Select(key => $"[\"v{key}\"]").ToArray();
        for (var i = 0; i < 2; i++)
            await PostAsync(
                "batch-put?overwrite=true", new { items = keys.Select(key => new { key, value = $"v{key}" }) });
        Assert.Equal(values, Column(await PostAsync("batch-get", new { keys }), "values"));
        HttpNode.AssertProblem(await PostAsync("batch-get", new { keys = keys.Append("x") }), 400, "1000 is the limit");

        var listed = new List<string>();
        for (string? after = ""; after is not null;)
        {
            var page = await node.GetAsync($"{_bucket}/keys?values=true&limit=400&after={after}");
            listed.AddRange(Column(page, "values"));
            after = page.Json.TryGetProperty("next", out var next) ? next.GetString() : null;
        }
        Assert.Equal(values, listed.Order());
        var lines = await node.GetAsync($"{_bucket}/keys?values=true&limit=400", ("Accept", "application/x-ndjson"));
        Assert.Equal(listed, lines.Text.TrimEnd().Split('\n').Select(line => Field(JsonElement.Parse(line), "values")));
    }

    [Theory]
    [InlineData("null", "contains null")]
    [InlineData("""{"key":"b"}""", "items[1]: the field value is missing")]
    [InlineData("""{"key":"b","value":null}""", "items[1].value")]
    [InlineData("""{"key":"b","value":{"a":1}}""", "items[1].value")]
    [InlineData("""{"key":"b","value":{}}""", "items[1].value")]
    [InlineData("""{"key":{"base64":"YQ=="},"value":""}""", "more than once")]
    public async Task A_malformed_batch_writes_nothing(string item, string cause)
    {
        var put = await node.PostAsync($"{_bucket}/batch-put", $$"""{"items":[{"key":"a","value":"v"},{{item}}]}""");
        HttpNode.AssertProblem(put, 400, cause);
        Assert.Equal(404, (await node.GetAsync($"{_bucket}/keys/a")).Status);
    }

    private static string Field(JsonElement result, string name) =>
        result.TryGetProperty(name, out var value) ? value.ToString() : "";

    private static string[] Column(Answered response, string name) =>
        [.. response.Json.GetProperty("results").EnumerateArray().Select(result => Field(result, name))];

    private Task<Answered> PostAsync(string route, object body) =>
        node.PostAsync($"{_bucket}/{route}", JsonSerializer.Serialize(body));
}
