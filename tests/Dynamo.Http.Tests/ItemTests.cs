using System.Text;
using System.Text.Json;

namespace Dynamo.Http.Tests;

/// <summary>Sort keys in each route, and queries.</summary>
public sealed class ItemTests(HttpNode node) : IClassFixture<HttpNode>
{
    private static readonly (string, string) Lines = ("Accept", "application/x-ndjson");
    private readonly string _name = $"{Guid.NewGuid()}";

    private string Bucket => $"/buckets/{_name}";

    [Fact]
    public async Task An_item_is_a_record_of_its_own()
    {
        var (plain, item) = ($"{Bucket}/keys/k", $"{Bucket}/keys/k?sort=%00%2B%2F%FF");
        await node.PutAsync(plain, "plain");
        Assert.Equal(404, (await node.SendAsync("HEAD", item, null)).Status);
        var put = await node.PutAsync(item, "one", ("If-None-Match", "*"));
        Assert.Equal(412, (await node.PutAsync(item, "again", ("If-None-Match", "*"))).Status);
        Assert.Equal(200, (await node.PutAsync(item, "two", ("If-Match", $"\"{put.Context}\""))).Status);
        Assert.StartsWith(
            """{"key":"k","sort":{"base64":"ACsv/w=="},"values":["two"]""",
            (await node.GetAsync(item, ("Accept", "application/vnd.dynamo.key+json"))).Text);
        Assert.Contains("\"two\"", (await node.GetAsync($"/admin/preview?bucket={_name}&key=k&sort=%00%2B%2F%FF")).Text);
        Assert.Contains("k[0x002b2fff]", (await node.GetAsync($"/admin/explain/{_name}/k?sort=%00%2B%2F%FF")).Text);
        Assert.Equal(200, (await node.SendAsync("DELETE", item, null)).Status);
        Assert.Equal(404, (await node.GetAsync(item)).Status);
        Assert.Equal("plain", (await node.GetAsync(plain)).Text);
    }

    [Fact]
    public async Task A_query_shows_siblings_metadata_data_types_and_contexts()
    {
        await PutAsync("a", "a");
        await node.PostAsync($"{Bucket}/counters/k?sort=b", """{"by":5}""");
        await node.PutAsync($"{Bucket}/keys/k?sort=c&ttl=1h", "brief");
        Assert.Contains("\"value\":5", (await node.GetAsync($"{Bucket}/counters/k?sort=b")).Text);

        var items = (await node.GetAsync($"{Bucket}/collections/k")).Json.GetProperty("items");
        Assert.Equal((await node.GetAsync($"{Bucket}/keys/k?sort=a")).Text, items[0].GetRawText());
        Assert.Equal("""[{"type":"counter","value":5}]""", items[1].GetProperty("data").GetRawText());
        Assert.InRange(items[2].GetProperty("metadata")[0].GetProperty("ttlMs").GetInt64(), 1, 3_600_000);
        await node.PutAsync($"{Bucket}/keys/k?sort=a", "both", ("X-Dynamo-Context", $"{items[0].GetProperty("context")}"));
        Assert.Equal("both", (await node.GetAsync($"{Bucket}/keys/k?sort=a")).Text);
        Assert.Equal("""{"examined":0,"items":[]}""", (await node.GetAsync($"{Bucket}/collections/other")).Text);
    }

    [Theory]
    [InlineData("prefix=", "00 61 6162 62 7F 80 FF")]
    [InlineData("prefix=a", "61 6162")]
    [InlineData("prefix=%FF", "FF")]
    [InlineData("from=a&to=b", "61 6162 62")]
    [InlineData("above=a&below=%80", "6162 62 7F")]
    [InlineData("prefix=a&above=a&r=1&pr=1&timeout=30s", "6162")]
    public async Task A_query_selects_the_same_items_in_both_directions(string selection, string expected)
    {
        await PutAsync("%FF", "%80", "%7F", "b", "ab", "a", "%00");
        foreach (var descending in new[] { false, true })
        {
            var found = new List<string>();
            for (string? after = ""; after is not null;)
            {
                var page = await node.GetAsync(
                    $"{Bucket}/collections/k?{selection}&descending={descending}&limit=2&after={after}");
                Assert.InRange(page.Json.GetProperty("items").GetArrayLength(), 0, 2);
                found.AddRange(page.Json.GetProperty("items").EnumerateArray().Select(item => Hex(item.GetProperty("sort"))));
                after = page.Json.TryGetProperty("next", out var next) ? next.GetString() : null;
            }
            if (descending) found.Reverse();
            Assert.Equal(expected, string.Join(' ', found));
        }
    }

    [Theory]
    [InlineData("GET", "keys/k?sort=", "sort", "is empty: a sort key")]
    [InlineData("PUT", "keys/k?sort", "sort", "is empty: a sort key")]
    [InlineData("DELETE", "keys/k?sort=", "sort", "is empty: a sort key")]
    [InlineData("POST", "counters/k?sort=", "sort", "is empty: a sort key")]
    [InlineData("GET", "keys/k?sort=%F", "sort", "percent-encoded")]
    [InlineData("PUT", "keys/k?sort=LONG", "key", "dynamo.limits.key-bytes")]
    [InlineData("GET", "collections/k?sort=a", "sort", "unknown parameter")]
    [InlineData("GET", "collections/k?to=", "to", "is empty: a sort key")]
    [InlineData("GET", "collections/k?from=a&above=a", "above", "one lower bound")]
    [InlineData("GET", "collections/k?to=a&below=a", "below", "one upper bound")]
    [InlineData("GET", "collections/k?from=b&to=a&descending=true", "from", "does not swap")]
    [InlineData("GET", "collections/k?limit=0", "limit", "from 1 to 1000")]
    [InlineData("GET", "collections/k?limit=1001", "limit", "from 1 to 1000")]
    [InlineData("GET", "collections/k?descending=yes", "descending", "true or false")]
    [InlineData("GET", "collections/k?after=2030-01-01", "after", "page token")]
    [InlineData("GET", "collections/k?after=%E2%82%AC", "after", "page token")]
    [InlineData("GET", "collections/k?after=TOKEN&descending=true", "after", "other direction")]
    [InlineData("GET", "collections/other?after=TOKEN", "after", "another collection")]
    public async Task A_bad_request_names_its_field(string method, string path, string field, string cause)
    {
        await PutAsync("a", "b");
        var token = (await node.GetAsync($"{Bucket}/collections/k?limit=1")).Json.GetProperty("next").GetString();
        var failed = await node.SendAsync(
            method, $"{Bucket}/{path.Replace("TOKEN", token).Replace("LONG", new('s', 1024))}", null);
        HttpNode.AssertProblem(failed, 400, cause);
        Assert.Equal(field, failed.Json.GetProperty("field").GetString());
    }

    [Fact]
    public async Task Batches_take_and_echo_sort_keys()
    {
        var put = await node.PostAsync($"{Bucket}/batch-put", """
            {"items":[{"key":"k","value":"0"},{"key":"k","sort":"a","value":"1"},
            {"key":"k","sort":{"base64":"/w=="},"value":"2"},{"key":"k","sort":"","value":"3"}]}
            """);
        Assert.Equal(["- 200", "61 200", "FF 200", " 400"], Results(put, "status"));
        var got = await node.PostAsync($"{Bucket}/batch-get", """
            {"items":[{"key":"k","sort":{"base64":"/w=="}},{"key":"k"},{"key":"k","sort":"b"}],"keys":["k"]}
            """);
        Assert.Equal(["- [\"0\"]", "FF [\"2\"]", "- [\"0\"]", "62 []"], Results(got, "values"));
        var empty = await node.PostAsync($"{Bucket}/batch-get", """{"items":[{"key":"k","sort":""},{"key":"","sort":"a"}]}""");
        Assert.Equal([" 400", "61 400"], Results(empty, "status"));
    }

    [Theory]
    [InlineData("batch-get", "{}", "keys: missing")]
    [InlineData("batch-get", """{"items":[null]}""", "items: missing, or contains null")]
    [InlineData("batch-get", """{"items":[{"sort":"a"}]}""", "the field key is missing")]
    [InlineData("batch-get", """{"items":[{"key":"k","sort":1}]}""", "items[0].sort: must be a string")]
    [InlineData(
        "batch-put", """{"items":[{"key":"k","sort":"a","value":""},{"key":"k","sort":"a","value":""}]}""", "k[a] is given")]
    public async Task A_malformed_batch_is_refused(string route, string body, string cause) =>
        HttpNode.AssertProblem(await node.PostAsync($"{Bucket}/{route}", body), 400, cause);

    [Fact]
    public async Task A_listing_shows_items_only_on_request()
    {
        await node.PutAsync($"{Bucket}/keys/k", "plain");
        await PutAsync("a");
        HttpNode.AssertProblem(await node.GetAsync($"{Bucket}/keys"), 400, "items=true");
        HttpNode.AssertProblem(await node.GetAsync($"{Bucket}/keys?values=true", Lines), 400, "items=true");

        var page = await node.GetAsync($"{Bucket}/keys?items=true&values=true");
        Assert.StartsWith("""{"keys":["k"],"items":[{"key":"k","sort":"a"}],"results":""", page.Text);
        Assert.Equal(["- [\"plain\"]", "61 [\"v\"]"], Results(page, "values"));
        var lines = (await node.GetAsync($"{Bucket}/keys?items=true", Lines)).Text.TrimEnd().Split('\n');
        Assert.Equal(["""{"key":"k","sort":"a"}""", """{"key":"k"}"""], lines.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_stream_that_meets_an_item_ends_with_the_reason_and_is_cut()
    {
        // In this bucket a plain key precedes the item.
        for (var i = 0; i < 20; i++) await node.PutAsync($"/buckets/stream/keys/{i}", "v");
        await node.PutAsync("/buckets/stream/keys/k?sort=a", "v");
        using var http = new HttpClient { DefaultRequestHeaders = { { "Accept", "application/x-ndjson" } } };
        await using var body = await http.GetStreamAsync($"{node.Address}/buckets/stream/keys?limit=1");
        using var received = new MemoryStream();
        await Assert.ThrowsAnyAsync<IOException>(() => body.CopyToAsync(received));
        Assert.EndsWith("list them with items=true\n", Encoding.UTF8.GetString(received.ToArray()));
    }

    [Fact]
    public async Task A_delete_of_numbered_items_refuses_a_plain_number_on_every_page()
    {
        await PutAsync("p5001", "p5002");
        var range = $"{Bucket}/collections/k?above=27&limit=1";
        var next = (await node.GetAsync($"{range}&sort-type=text")).Json.GetProperty("next");

        HttpNode.AssertProblem(await node.SendAsync("DELETE", range, null), 400, "no encoded number");
        HttpNode.AssertProblem(await node.SendAsync("DELETE", $"{range}&after={next}", null), 400, "no encoded number");

        Assert.Equal("""{"deleted":2}""", (await node.SendAsync("DELETE", $"{Bucket}/collections/k?above=o", null)).Text);
    }

    [Fact]
    public async Task A_delete_of_a_collection_takes_a_page_of_its_range_at_a_time()
    {
        await PutAsync("a", "b", "b", "c", "d", "e");
        await node.PutAsync($"{Bucket}/keys/k", "plain");
        var range = $"{Bucket}/collections/k?above=a&limit=3";

        var first = (await node.SendAsync("DELETE", range, null)).Json;
        var last = await node.SendAsync("DELETE", $"{range}&after={first.GetProperty("next")}", null);

        Assert.Equal(3, first.GetProperty("deleted").GetInt32());
        Assert.Equal("""{"deleted":1}""", last.Text);
        Assert.Equal("""{"deleted":1}""", (await node.SendAsync("DELETE", $"{Bucket}/collections/k", null)).Text);
        Assert.Equal("""{"deleted":0}""", (await node.SendAsync("DELETE", $"{Bucket}/collections/k", null)).Text);
        Assert.Equal("plain", (await node.GetAsync($"{Bucket}/keys/k")).Text);
    }

    [Fact]
    public async Task A_delete_of_a_collection_refuses_what_might_select_more_than_its_caller_meant()
    {
        await PutAsync("a");
        var collection = $"{Bucket}/collections/k";

        foreach (var query in (string[])["prefix=", "from=", "above=", "to=", "below", "sort=b", "allow-stale=true"])
            Assert.Equal(400, (await node.SendAsync("DELETE", $"{collection}?{query}", null)).Status);
        Assert.Equal(400, (await node.SendAsync("DELETE", collection, null, ("If-Match", "\"x\""))).Status);
        Assert.Equal(400, (await node.SendAsync("DELETE", collection, new StringContent("prefix=b"))).Status);

        Assert.Equal(200, (await node.GetAsync($"{Bucket}/keys/k?sort=a")).Status);
    }

    private static string Hex(JsonElement bytes) => Convert.ToHexString(bytes.ValueKind == JsonValueKind.String
        ? Encoding.UTF8.GetBytes(bytes.GetString()!) : bytes.GetProperty("base64").GetBytesFromBase64());

    private static IEnumerable<string> Results(Answered response, string field) =>
        response.Json.GetProperty("results").EnumerateArray()
            .Select(result =>
                $"{(result.TryGetProperty("sort", out var sort) ? Hex(sort) : "-")} {result.GetProperty(field)}");

    private async Task PutAsync(params string[] sortKeys)
    {
        foreach (var sort in sortKeys) Assert.Equal(200, (await node.PutAsync($"{Bucket}/keys/k?sort={sort}", "v")).Status);
    }
}
