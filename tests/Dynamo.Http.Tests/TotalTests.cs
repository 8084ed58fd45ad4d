namespace Dynamo.Http.Tests;

/// <summary>Conditions and totals. Bodies have single quotes for double ones.</summary>
public sealed class TotalTests(HttpNode node) : IClassFixture<HttpNode>
{
    [Fact]
    public async Task Siblings_count_once_if_they_agree_and_fail_a_total_if_not()
    {
        const string all = "/buckets/siblings/collections/k";
        await PutAsync("/buckets/siblings/keys/k?sort=a", "{'kind':'power','units':2}", "{'kind':'gas','units':2.0}");

        Assert.Equal("""{"count":1,"sums":{"units":{"sum":2,"missing":0}},"examined":1}""",
            (await node.GetAsync($"{all}/total?sum=units")).Text.Replace("2.0", "2", StringComparison.Ordinal));
        Assert.Equal(2, (await node.GetAsync($"{all}?where=kind=gas")).Json.GetProperty("items")[0].GetProperty("siblings").GetInt32());
        HttpNode.AssertProblem(await node.GetAsync($"{all}/total?where=kind=gas"), 409, "siblings/k[a] cannot be judged: its siblings");
    }

    [Fact]
    public async Task A_lookup_judges_only_the_siblings_that_have_its_term()
    {
        const string index = "/buckets/devices/indexes/customer";
        await PutAsync("/buckets/devices/keys/d1", "{'customer':'c1','status':'ok'}", "{'customer':'c2','status':'faulty'}");
        await PutAsync($"/admin{index}", "{'path':'customer'}");
        await PutAsync("/buckets/devices/keys/d2", "{'customer':'c1','status':'faulty'}");

        var total = await node.GetAsync($"{index}/total?term=c1&where=status=faulty");
        var page = await node.GetAsync($"{index}?term=c1&where=status=faulty");

        Assert.Equal(1, total.Json.GetProperty("count").GetInt32());
        Assert.Equal("d2", page.Json.GetProperty("items").EnumerateArray().Single().GetProperty("key").GetString());
        HttpNode.AssertProblem(await node.GetAsync($"{index}/total?term=c1"), 409, "devices/d1 cannot be judged");
    }

    [Fact]
    public async Task A_page_and_a_count_say_how_many_deleted_items_they_have_examined()
    {
        for (var i = 0; i < 5; i++) await PutAsync($"/buckets/dead/keys/k?sort={i}", "no json");
        await node.SendAsync("DELETE", "/buckets/dead/collections/k?below=3", null);

        Assert.Equal(5, (await node.GetAsync("/buckets/dead/collections/k")).Json.GetProperty("examined").GetInt32());
        Assert.Equal("""{"count":2,"sums":{},"examined":5}""", (await node.GetAsync("/buckets/dead/collections/k/total")).Text);
        HttpNode.AssertProblem(await node.GetAsync("/buckets/dead/collections/k?where=a=1"), 409, "dead/k[3] cannot be judged");
    }

    [Theory]
    [InlineData("GET", "/total?limit=1", "limit: unknown parameter")]
    [InlineData("GET", "/total?allow-stale=true", "allow-stale: unknown parameter")]
    [InlineData("GET", "/total?sum=", "a summed field must have")]
    [InlineData("GET", "?where=a", "a condition is a field")]
    [InlineData("DELETE", "?where=a=1", "where: unknown parameter")]
    public async Task What_would_give_a_wrong_result_is_refused(string method, string rest, string said) =>
        HttpNode.AssertProblem(await node.SendAsync(method, $"/buckets/b/collections/k{rest}", null), 400, said);

    private async Task PutAsync(string path, params string[] siblings)
    {
        foreach (var json in siblings)
        {
            using var body = new StringContent(json.Replace('\'', '"'), System.Text.Encoding.UTF8, "application/json");
            Assert.InRange((await node.SendAsync("PUT", path, body)).Status, 200, 299);
        }
    }
}
