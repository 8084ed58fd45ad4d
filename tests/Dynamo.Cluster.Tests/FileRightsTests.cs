using System.Runtime.Versioning;

namespace Dynamo.Cluster.Tests;

/// <summary>Other users of the machine cannot read what the built programs write.</summary>
[Collection(Crowd.Nodes)]
[SupportedOSPlatform("linux")]
public sealed class FileRightsTests : IDisposable
{
    private const UnixFileMode Own = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private readonly Cli _dynamo = new();
    private readonly HostProcess _host = new();

    public void Dispose()
    {
        _host.Dispose();
        _dynamo.Dispose();
    }

    [Fact]
    public async Task A_cluster_s_folder_is_its_user_s_alone_and_a_file_that_exists_keeps_its_rights()
    {
        Assert.Equal(0, (await _dynamo.RunAsync("up", "--detach", "--nodes", "1", "--port", $"{Cli.FreePorts(1)}")).Status);
        var folder = Path.Combine(_dynamo.Folder, ".dynamo");
        AssertOwn(folder);
        var list = Path.Combine(folder, "cluster.json");
        File.SetUnixFileMode(list, Own | UnixFileMode.GroupRead);
        Assert.Equal(0, (await _dynamo.RunAsync("down")).Status);
        Assert.Equal(Own | UnixFileMode.GroupRead, File.GetUnixFileMode(list));
    }

    [Fact]
    public async Task A_node_s_data_folder_is_its_user_s_alone()
    {
        await _host.StartAsync();
        AssertOwn(_host.DataDir);
    }

    [UnsupportedOSPlatform("windows")]
    private static void AssertOwn(string folder)
    {
        Assert.Equal(Own | UnixFileMode.UserExecute, File.GetUnixFileMode(folder));
        Assert.All(Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories), file => Assert.Equal(Own, File.GetUnixFileMode(file)));
    }
}
