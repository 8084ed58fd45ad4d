using Akka.Actor;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Http.Tests;

public sealed class DatacenterTests : IAsyncLifetime
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);
    private readonly HttpNode _east = Site("east"), _west = Site("west");

    public Task InitializeAsync() => Task.WhenAll(_east.InitializeAsync(), _west.InitializeAsync());

    public Task DisposeAsync() => Task.WhenAll(_east.DisposeAsync(), _west.DisposeAsync());

    [Fact]
    public async Task A_seeding_site_is_not_ready()
    {
        // At the link's rate, seeding these bytes takes minutes.
        var noise = new byte[64 << 10];
        for (var i = 0; i < 40; i++)
        {
            new Random(i).NextBytes(noise);
            await _east.SendAsync("PUT", $"/buckets/b/keys/{i}", new ByteArrayContent(noise));
        }
        await DynamoAdmin.In(_east.Actors).LinkAsync(AddressOf(_east), AddressOf(_west), Limit);
        HttpNode.AssertProblem(await _west.GetAsync("/health/ready"), 503, "seeded");
    }

    [Fact]
    public async Task A_site_is_ready_once_seeded_and_then_confirms_writes_and_has_a_recovery_point()
    {
        var (admin, east, west) = (DynamoAdmin.In(_east.Actors), AddressOf(_east), AddressOf(_west));
        await _east.PutAsync("/buckets/b/keys/old", "v");
        await admin.LinkAsync(east, west, Limit);
        await admin.SyncAsync(east, "west", Limit);
        Assert.Equal(200, (await _west.GetAsync("/health/ready")).Status);
        Assert.EndsWith("Z", (await _east.GetAsync("/admin/status"))
            .Json.GetProperty("links")[0].GetProperty("recoveryPoint").GetString());

        Answered[] writes =
        [
            await _east.PutAsync("/buckets/b/keys/k?wait-for=all", "v"),
            await _east.PostAsync("/buckets/b/counters/n?wait-for=one"),
            await _east.PostAsync("/buckets/b/batch-put?wait-for=all", """{"items":[{"key":"a","value":"v"}]}"""),
        ];
        Assert.All(writes, write => Assert.Contains("\"datacenters\":[\"west\"]", write.Text));
        HttpNode.AssertProblem(await _east.PutAsync("/buckets/b/keys/k?wait-for=2", "v"), 400, "none, one or all");

        await admin.ForceUnlinkAsync(east, "west", Limit);
        var alone = await _east.PutAsync("/buckets/b/keys/alone?wait-for=all", "v");
        HttpNode.AssertProblem(alone, 424, "stored in east");
        Assert.Equal((await _east.GetAsync("/buckets/b/keys/alone")).Context,
            $"{alone.Json.GetProperty("receipt").GetProperty("context")}");
    }

    private static HttpNode Site(string name) =>
        new($"dynamo {{ cluster.name = {name}, cluster.secret = shared, ring.partitions = 8, links.interval = 50ms, links.rate = 16KiB }}");

    private static NodeAddress AddressOf(HttpNode node) =>
        new("127.0.0.1", ((ExtendedActorSystem)node.Actors).Provider.DefaultAddress.Port!.Value);
}
