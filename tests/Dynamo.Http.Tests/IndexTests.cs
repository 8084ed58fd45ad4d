using System.Net.Http.Headers;

namespace Dynamo.Http.Tests;

/// <summary>Declared indexes, and a bucket's options. Bodies have single quotes for double ones.</summary>
public sealed class IndexTests(HttpNode node) : IClassFixture<HttpNode>
{
    [Fact]
    public async Task An_index_is_declared_read_in_ranges_and_pages_and_dropped()
    {
        const string bucket = "/buckets/a%2Fb", index = $"{bucket}/indexes/city";
        await SendAsync("PUT", $"{bucket}/keys/c1", "{'city':'Oslo','orders':9}");
        await SendAsync("PUT", $"{bucket}/keys/c2?sort=1", "{'city':['OSLO','1.10'],'orders':12}");
        var declared = await SendAsync(
            "PUT", $"/admin{index}", "{'path':'city','ignoreCase':true,'sortPath':'orders','sortType':'number'}");
        Assert.Equal("a/b", declared.Json.GetProperty("indexes")[0].GetProperty("bucket").GetString());
        Assert.Equal("c1 c2", await FindAsync("term=oslo"));
        await SendAsync("PUT", $"{bucket}/keys/c3", "{'city':'Oslo','orders':'many'}");

        Assert.Equal("c2 c1 c3", await FindAsync("term=Oslo&descending=true&catch-up=true"));
        HttpNode.AssertProblem(await node.GetAsync($"{index}?term=Oslo&below=12"), 409, "c3, which has the term");
        Assert.Equal("c1", await FindAsync("term=Oslo&below=12&allow-stale=true"));
        Assert.Equal(("c2", ""), (await FindAsync("term=1.10"), await FindAsync("term=1.1")));
        Assert.Equal("c3", await FindAsync("unreadable=true"));
        var next = (await node.GetAsync($"{index}?term=Oslo&limit=2")).Json.GetProperty("next");
        Assert.Equal("c2", await FindAsync($"term=Oslo&after={next}"));
        HttpNode.AssertProblem(await node.GetAsync($"{index}?term=Oslo&from=x"), 400, "'from' must be a number");
        HttpNode.AssertProblem(await SendAsync("PATCH", $"/admin{bucket}", "{'feedRetentionMs':0}"), 409, "needs the feed");

        Assert.Equal(200, (await node.SendAsync("DELETE", $"/admin{index}", null)).Status);
        HttpNode.AssertProblem(await node.GetAsync($"{index}?term=Oslo"), 404, "no index called city");
        Assert.Equal("""{"indexes":[]}""", (await node.GetAsync($"{bucket}/indexes")).Text);

        async Task<string> FindAsync(string query) => string.Join(
            ' ', (await node.GetAsync($"{index}?{query}")).Json.GetProperty("items").EnumerateArray()
                .Select(item => item.GetProperty("key")));
    }

    [Fact]
    public async Task A_page_of_large_values_ends_early()
    {
        for (var i = 0; i < 25; i++) await SendAsync("PUT", $"/buckets/large/keys/{i}", "{'a':1}".PadRight(60_000));
        await SendAsync("PUT", "/admin/buckets/large/indexes/a", "{'path':'a'}");

        var first = (await node.GetAsync("/buckets/large/indexes/a?term=1")).Json;
        var rest = (await node.GetAsync($"/buckets/large/indexes/a?term=1&after={first.GetProperty("next")}")).Json;

        Assert.Equal((18, 7), (first.GetProperty("items").GetArrayLength(), rest.GetProperty("items").GetArrayLength()));
    }

    [Fact]
    public async Task A_patch_changes_only_its_options()
    {
        await SendAsync("PATCH", "/admin/buckets/o", "{'ttlMs':5000,'allowStale':true}");
        var changed =
            await SendAsync("PATCH", "/admin/buckets/o", "{'conflicts':'last-write-wins','datacenters':['dynamo']}");

        Assert.Equal(changed.Text, (await node.GetAsync("/admin/buckets/o")).Text);
        Assert.Matches("""last-write-wins.*"ttlMs":5000,"datacenters":\["dynamo"\],"allowStale":true""", changed.Text);
    }

    [Theory]
    [InlineData("PUT", "/indexes/i", "{}", 400, "the path must have")]
    [InlineData("PUT", "/indexes/i", "{'path':'$.tags[*]'}", 400, "joined by dots")]
    [InlineData("PUT", "/indexes/i", "{'path':'a','sortPath':'b','sortType':'date'}", 400, "text, number or time")]
    [InlineData("PUT", "/indexes/i", "{'path':'a','sortPath':'b'}", 400, "needs a sort type")]
    [InlineData("PUT", "/indexes/a%20b", "{'path':'a'}", 400, "the name of an index")]
    [InlineData("DELETE", "/indexes/i", "", 404, "no index called i")]
    [InlineData("PATCH", "", "{'ttl':'1h'}", 400, "ttl: unknown field")]
    [InlineData("PATCH", "", "{'ttlMs':-1}", 400, "ttlMs: must be a whole number")]
    [InlineData("PATCH", "", "{'conflicts':null}", 400, "siblings or last-write-wins")]
    [InlineData("PATCH", "", "{'n':3,'w':3}", 409, "Join more nodes")]
    public async Task A_bad_order_names_its_fault(string method, string path, string body, int status, string said) =>
        HttpNode.AssertProblem(await SendAsync(method, $"/admin/buckets/bad{path}", body), status, said);

    private Task<Answered> SendAsync(string method, string path, string json) =>
        node.SendAsync(method, path, new StringContent(json.Replace('\'', '"'), new MediaTypeHeaderValue("application/json")));
}
