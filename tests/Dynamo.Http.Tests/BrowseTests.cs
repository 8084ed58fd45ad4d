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
    public async Task A_missing_key_has_no_values_and_an_empty_one_is_refused()
    {
        Assert.Equal(0, (await node.GetAsync("/admin/preview?key=%00")).Json.GetProperty("values").GetArrayLength());
        HttpNode.AssertProblem(await node.GetAsync("/admin/preview"), 400, "the key is empty");
    }
}
