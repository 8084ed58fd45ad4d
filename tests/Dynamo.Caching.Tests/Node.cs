using Dynamo.Client;
using Dynamo.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Dynamo.Caching.Tests;

/// <summary>An in-memory node and its client.</summary>
public sealed class Node : IAsyncLifetime
{
    private readonly IHost _host;

    public Node()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddDynamoNode(NodeConfig.Parse("""
            dynamo { node.name = n1, storage.engine = memory, bucket { n = 1, r = 1, w = 1 } }
            akka { loglevel = OFF, stdout-loglevel = OFF, remote.dot-netty.tcp.port = 0 }
            """));
        builder.Services.AddDynamoClient(provider =>
            DynamoClientOptions.Parse($"{provider.GetRequiredService<RunningNode>().Address},Timeout=30s"));
        _host = builder.Build();
    }

    public IDynamoClient Client => _host.Services.GetRequiredService<IDynamoClient>();

    public Task InitializeAsync() => _host.StartAsync();

    public async Task DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
    }
}
