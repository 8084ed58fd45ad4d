using Dynamo.Client.Admin;
using static Dynamo.Hosting.Tests.Ipv6Tests;

namespace Dynamo.Hosting.Tests;

public sealed class SeedlessJoinTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task An_operator_brings_in_a_waiting_node_that_has_no_seeds()
    {
        using var founder = await StartAsync(Node("n1"));
        using var newcomer = await StartAsync(Node("n2"));
        await using var admin = DynamoAdmin.Open();
        await admin.InitAsync(AddressOf(founder), Limit);

        Assert.Equal("n2", (await admin.IntroduceAsync(AddressOf(founder), AddressOf(newcomer), Limit)).Name);
    }

    private static NodeConfig Node(string name) => NodeConfig.Parse($$"""
        dynamo { node.name = {{name}}, storage.engine = memory, cluster.founders = [n1], gossip.interval = 200ms }
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        """);
}
