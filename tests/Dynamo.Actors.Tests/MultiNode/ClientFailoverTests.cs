using Dynamo.Client;
using Dynamo.Testing;

namespace Dynamo.Actors.Tests.MultiNode;

[Trait("Level", "Gate")]
public sealed class ClientFailoverTests : MultiNodeTest
{
    [Fact]
    public async Task A_client_connects_while_its_site_is_down_and_disposal_ends_its_waits()
    {
        await using var east = await TestCluster.StartAsync(1);
        var west = await east.AddDatacenterAsync("west", 1);
        var options = east.ClientOptions with { Failover = [$"{west.AddressOf(west.Nodes[0])}"], AttemptTimeout = TimeSpan.FromSeconds(0.5) };
        await east.CrashAsync(east.Nodes[0]);
        await using var client = await DynamoClient.ConnectAsync(options);
        var waits = new RequestSettings(Timeout: TimeSpan.FromHours(1)) { WaitFor = DatacenterWait.One };
        var put = client.TryPutAsync("k", new byte[1], DynamoContext.None, waits);
        while (!(await client.GetAsync("k")).IsFound) Assert.False(put.IsCompleted);
        Assert.Equal("west", client.Datacenter);
        await client.DisposeAsync();
        Assert.True((await put.WaitAsync(options.Timeout)).Error?.MayHaveTakenEffect);
    }
}
