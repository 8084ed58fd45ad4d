using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Dynamo.Hosting.Tests;

public sealed class Ipv6Tests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Nodes_and_clients_meet_however_the_address_is_spelled()
    {
        using var first = await StartAsync(Node("n1", "::1", 0));
        var seed = $"[0:0::1]:{AddressOf(first).Port}";
        using var second = await StartAsync(Node("n2", "[::1]", 0, $"\"{seed}\""));
        Assert.Equal("::1", AddressOf(second).Host);

        await using var admin = DynamoAdmin.Open();
        await admin.InitAsync(NodeAddress.Parse(seed), Limit);
        Assert.Equal("n2", (await admin.IntroduceAsync(NodeAddress.Parse(seed), AddressOf(second), Limit)).Name);
        await using var dynamo = DynamoClient.Create(new() { Contacts = [NodeAddress.Parse(seed)], Timeout = Limit });
        Assert.Equal(2, (await dynamo.PutAsync("cart", "tea"u8.ToArray(), DynamoContext.None)).Took.Count);
    }

    [Theory]
    [InlineData("::1")]
    [InlineData("[::1]")]
    public void The_contact_has_one_pair_of_brackets(string host) =>
        Assert.Equal("[::1]:7100", Node("n1", host, 7100).Contact);

    internal static NodeAddress AddressOf(IHost host) => host.Services.GetRequiredService<RunningNode>().Address!.Value;

    private static NodeConfig Node(string name, string host, int port, string seeds = "") => NodeConfig.Parse($$"""
        dynamo { node.name = {{name}}, storage.engine = memory, bucket.n = 2, gossip.interval = 200ms }
        dynamo.cluster { founders = [n1, n2], seeds = [{{seeds}}] }
        akka.remote.dot-netty.tcp { hostname = "{{host}}", port = {{port}} }
        """);

    internal static async Task<IHost> StartAsync(NodeConfig node)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddDynamoNode(node);
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
