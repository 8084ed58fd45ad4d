using Dynamo.Cli.Local;
using Dynamo.Client.Admin;

namespace Dynamo.Cli.Tests;

public sealed class RingGrowthTests : IDisposable
{
    private static readonly LocalCluster Grown =
        new("local", "rocksdb", [new("n1", "127.0.0.1:26420", 0, 0), new("n2", "127.0.0.1:26421", 0, 0)], ["n1"])
        {
            HasOutgrownFounder = true,
        };

    private readonly ClusterFolder _folder = new(Directory.CreateTempSubdirectory("dynamo-folder-").FullName);

    public void Dispose() => Directory.Delete(_folder.Path, recursive: true);

    [Fact]
    public async Task A_cluster_whose_data_directories_were_emptied_gets_its_founder_back()
    {
        Directory.CreateDirectory(_folder.DataOf("n1"));
        Directory.CreateDirectory(Path.Combine(_folder.DataOf("n2"), "store"));

        Assert.Null(await HasOutgrownFounderAsync());
    }

    [Fact]
    public async Task An_emptied_founder_founds_nothing_while_another_node_has_data()
    {
        Directory.CreateDirectory(_folder.DataOf("n1"));
        var store = Directory.CreateDirectory(Path.Combine(_folder.DataOf("n2"), "store"));
        await File.WriteAllTextAsync(Path.Combine(store.FullName, "CURRENT"), "");

        Assert.True(await HasOutgrownFounderAsync());
    }

    private async Task<bool?> HasOutgrownFounderAsync()
    {
        var admin = new Lazy<DynamoAdmin>(() => throw new InvalidOperationException("no node is running"));
        var cluster = await RingGrowth.NoteAsync(_folder, Grown, admin);
        return cluster.HasOutgrownFounder;
    }
}
