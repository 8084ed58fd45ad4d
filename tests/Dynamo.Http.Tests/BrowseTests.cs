namespace Dynamo.Http.Tests;

public sealed class BrowseTests(HttpNode node) : IClassFixture<HttpNode>
{
    [Fact]
    public async Task A_long_value_is_cut_between_characters()
    {
        await node.PutAsync("/buckets/long/keys/..", new string('€', 10_000));
        var value = (await node.GetAsync("/admin/preview?bucket=long&key=..")).Json.GetProperty("values")[0];
        Assert.Equal(new string('€', 5461), value.GetProperty("text").GetString());
        Assert.Equal(30_000, value.GetProperty("bytes").GetInt32());
        Assert.True(value.GetProperty("truncated").GetBoolean());
    }

    [Fact]
    public async Task A_linearizable_bucket_is_marked_and_alone_serves_a_request_that_requires_one()
    {
        var body = new StringContent("""{"linearizable":true}""", System.Text.Encoding.UTF8, "application/json");
        Assert.Equal(200, (await node.SendAsync("PATCH", "/admin/buckets/names", body)).Status);
        await node.PutAsync("/buckets/name/keys/other", "v");

        var exact = await node.PutAsync(
            "/buckets/names/keys/ada?require-linearizable=true", "u1", ("If-None-Match", "*"));
        var loose = await node.PutAsync(
            "/buckets/name/keys/ada?require-linearizable=true", "u1", ("If-None-Match", "*"));

        Assert.Equal(200, exact.Status);
        HttpNode.AssertProblem(loose, 409, "does not know the bucket name as one");
        Assert.Equal("not-linearizable", loose.Json.GetProperty("code").GetString());
        Assert.Equal(404, (await node.GetAsync("/buckets/name/keys/ada")).Status);
        var rows = (await node.GetAsync("/admin/buckets")).Json.GetProperty("buckets").EnumerateArray()
            .ToDictionary(row => row.GetProperty("bucket").GetString()!);
        Assert.True(rows["names"].GetProperty("linearizable").GetBoolean());
        Assert.Equal("siblings", rows["names"].GetProperty("conflicts").GetString());
        Assert.False(rows["name"].TryGetProperty("linearizable", out _));
    }

    [Fact]
    public async Task A_missing_key_has_no_values_and_an_empty_one_is_refused()
    {
        Assert.Equal(0, (await node.GetAsync("/admin/preview?key=%00")).Json.GetProperty("values").GetArrayLength());
        HttpNode.AssertProblem(await node.GetAsync("/admin/preview"), 400, "the key is empty");
    }

    [Fact]
    public async Task A_key_with_a_zero_byte_is_explained_and_an_empty_one_is_refused()
    {
        var explained = await node.GetAsync("/admin/explain?bucket=b&key=%FF%00%FE&sort=s");
        Assert.Equal("b/0xff00fe[s]", explained.Json.GetProperty("key").GetString());
        HttpNode.AssertProblem(await node.GetAsync("/admin/explain"), 400, "the key is empty");
    }
}
