using System.Net;
using System.Net.Sockets;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Faults;

/// <summary>The checker trusts a recorded "no effect", so only a request that reached no node may get it.</summary>
[Collection(Crowd.Nodes)]
[Trait("Level", "Gate")]
public sealed class HttpEndpointTests
{
    private readonly int _port = Cli.FreePorts(1);

    public static TheoryData<Verb> Writes =>
        [.. Enum.GetValues<Verb>().Where(verb => verb != Verb.Drop && OperationOf(verb).IsWrite)];

    [Theory]
    [MemberData(nameof(Writes))]
    public async Task A_write_whose_node_dies_before_responding_may_have_taken_effect(Verb verb)
    {
        using var node = new TcpListener(IPAddress.Loopback, _port);
        node.Start();
        using var endpoint = new HttpEndpoint([_port]);
        var write = OperationOf(verb);
        var sending = endpoint.SendAsync([write]);

        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var connection = await node.AcceptSocketAsync(limit.Token);
        Assert.NotEqual(0, await connection.ReceiveAsync(new byte[4096], limit.Token));
        node.Stop();
        connection.Shutdown(SocketShutdown.Send);
        await sending;

        Assert.NotNull(write.Error);
        Assert.Equal(Ending.Unknown, write.Ending);
    }

    [Fact]
    public async Task A_write_whose_connection_is_refused_has_no_effect()
    {
        using var endpoint = new HttpEndpoint([_port]);
        var write = OperationOf(Verb.Delete);

        await endpoint.SendAsync([write]);

        Assert.Equal(Ending.NoEffect, write.Ending);
    }

    private static Operation OperationOf(Verb verb)
    {
        var key = new Key(Workload.Data, "flag", KeyKind.Flag);
        return new Operation(verb, key) { Basis = new Operation(Verb.Get, key) { Context = "context" } };
    }
}
