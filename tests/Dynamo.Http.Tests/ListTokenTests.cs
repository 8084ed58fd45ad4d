using System.Buffers.Text;

namespace Dynamo.Http.Tests;

public sealed class ListTokenTests(HttpNode node) : IClassFixture<HttpNode>
{
    [Theory]
    [InlineData("south/keys?prefix=k")]
    [InlineData("north/keys?prefix=k1")]
    [InlineData("north/keys?limit=5")]
    public async Task A_listing_refuses_the_token_of_another_bucket_or_prefix(string other)
    {
        var token = await FirstTokenAsync("north");

        var refused = await node.GetAsync($"/buckets/{other}&after={token}");

        HttpNode.AssertProblem(refused, 400, "another bucket or prefix");
        Assert.Equal(200, (await node.GetAsync($"/buckets/north/keys?prefix=k&after={token}")).Status);
    }

    [Fact]
    public async Task A_token_without_a_scope_as_of_an_older_node_continues_its_listing()
    {
        var token = await FirstTokenAsync("east");
        var older = Base64Url.EncodeToString(Base64Url.DecodeFromChars(token).AsSpan(..^sizeof(ulong)));

        var rest = await node.GetAsync($"/buckets/east/keys?prefix=k&after={older}");

        Assert.Equal(1, rest.Json.GetProperty("keys").GetArrayLength());
    }

    private async Task<string> FirstTokenAsync(string bucket)
    {
        await node.PutAsync($"/buckets/{bucket}/keys/k1?overwrite=true", "v");
        await node.PutAsync($"/buckets/{bucket}/keys/k2?overwrite=true", "v");
        var page = await node.GetAsync($"/buckets/{bucket}/keys?prefix=k&limit=1");
        return page.Json.GetProperty("next").GetString()!;
    }
}
