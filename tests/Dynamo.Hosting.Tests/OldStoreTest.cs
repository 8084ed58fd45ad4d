using Dynamo.Backup;
using Dynamo.Backup.Targets;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Dynamo.Hosting.Tests;

/// <summary>Starts nodes on the stores of releases. Such tests mostly wait, so their classes run side by side.</summary>
public abstract class OldStoreTest : IDisposable
{
    private protected static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private protected readonly Folder _folder = new();

    public void Dispose()
    {
        _folder.Dispose();
        GC.SuppressFinalize(this);
    }

    private protected static NodeAddress AddressOf(IHost node) => node.Services.GetRequiredService<RunningNode>().Address!.Value;

    private protected static Task<DynamoClient> ConnectAsync(IHost node) =>
        DynamoClient.ConnectAsync(new DynamoClientOptions { Contacts = [AddressOf(node)], Timeout = Limit });

    private protected async Task<IHost> StartAsync(string folder, string cluster, int port = 0)
    {
        var config = NodeConfig.Parse($$"""
            dynamo {
              cluster { {{cluster}} }
              ring.partitions = 8
              bucket { n = 1, r = 1, w = 1 }
              gossip { interval = 100ms, heartbeat-interval = 50ms, probe-timeout = 50ms }
              node.name = n1
              storage { data-dir = "{{_folder.At(folder).Replace('\\', '/')}}" }
            }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{port}} }
            """);
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services.AddDynamoNode(config);
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private protected async Task<RestoreReport> RestoreAsync(IHost node, string kept)
    {
        foreach (var file in Directory.GetFiles(kept, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(_folder.At("target"), Path.GetRelativePath(kept, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
        var name = Path.GetFileNameWithoutExtension(Directory.GetFiles(Path.Combine(kept, "backups")).Single());
        using var target = BackupTargets.Open(_folder.At("target"));
        await using var admin = DynamoAdmin.Open();
        await using var dynamo = await ConnectAsync(node);
        await dynamo.GetAsync("waits for the ring");
        return await new ClusterRestore(admin, AddressOf(node), target, Limit, merges: true, null, default).RunAsync(name);
    }
}
