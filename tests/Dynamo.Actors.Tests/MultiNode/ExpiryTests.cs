using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Testing;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.MultiNode;

/// <summary>Values of limited life over whole nodes. The simulation has the tests that depend on exact times.</summary>
public sealed class ExpiryTests : MultiNodeTest
{
    [Fact]
    public async Task A_bucket_says_how_long_values_live_and_a_put_may_say_otherwise()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        await using var dynamo = await cluster.ConnectAsync();
        await using var admin = DynamoAdmin.Open();
        foreach (var node in cluster.Nodes)
            await admin.SetBucketAsync(cluster.AddressOf(node), "sessions", BucketOptions.Default with { TtlMs = 1000 }, Given.Long);
        await dynamo.PutAsync(new DynamoKey("brief", "sessions"), "v"u8.ToArray(), DynamoContext.None);
        await dynamo.PutAsync(new DynamoKey("kept", "sessions"), "v"u8.ToArray(), DynamoContext.None, new RequestSettings(Ttl: TimeSpan.Zero));
        await AwaitAssertAsync(async () => Assert.False((await dynamo.GetAsync(new DynamoKey("brief", "sessions"))).IsFound), Limit, Given.Often);
        Assert.True((await dynamo.GetAsync(new DynamoKey("kept", "sessions"))).IsFound);
    }

    [Theory]
    [InlineData(0.5)]
    [InlineData(-1)]
    [InlineData(1e10)]
    public async Task An_impossible_life_is_refused_before_anything_is_sent(double seconds)
    {
        await using var dynamo = DynamoClient.Create(new DynamoClientOptions { Contacts = [new("127.0.0.1", 1)] });
        var refused = await Assert.ThrowsAsync<DynamoBadRequestException>(
            () => dynamo.PutAsync("key", "v"u8.ToArray(), DynamoContext.None, new RequestSettings(Ttl: TimeSpan.FromSeconds(seconds))));
        Assert.Contains("ttl must be between 1 s and 100 years, or 0 for no expiry", refused.Message);
    }
}
