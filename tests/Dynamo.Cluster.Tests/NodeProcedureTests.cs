using Dynamo.Cluster.Tests.Faults;

namespace Dynamo.Cluster.Tests;

/// <summary>
/// The procedures of docs/operate/failures.md and disasters.md, with three nodes that the operator starts and initializes.
/// <see cref="DisasterTests"/> has those for old and foreign disks, and <see cref="FullDiskTests"/> that for a full one.
/// </summary>
[Collection(Crowd.Clusters)]
public sealed class NodeProcedureTests : IAsyncLifetime, IDisposable
{
    private const string DeadNode = "Replacing a dead node";
    private const string DataDir = "/var/lib/dynamo/data";

    private readonly Manual _failures = new("failures.md");
    private readonly Manual _disasters = new("disasters.md");
    private readonly WiredCluster _cluster = new(3, "dynamo { bucket { n = 3, r = 2, w = 2 }, ring.partitions = 16 }", Machine.Plain);

    private WiredNode First => _cluster.Nodes[0];

    private WiredNode Third => _cluster.Nodes[2];

    public async Task InitializeAsync()
    {
        await _cluster.StartAsync();
        await _failures.RepeatAsync(First, "dynamo put early apple --w 3");
    }

    public Task DisposeAsync() => Task.CompletedTask;

    // Unlike DisposeAsync, this also runs after a start that has failed.
    public void Dispose()
    {
        _failures.Dispose();
        _disasters.Dispose();
        _cluster.Dispose();
    }

    [Fact]
    public async Task A_lost_node_is_restarted_then_refilled_then_replaced_and_another_is_removed()
    {
        await KillAsync(Third);
        Assert.Contains(" down ", await _failures.DoneAsync(First, _failures.LineOf("When a node is lost", "status")));
        await _failures.DoneAsync(First, "dynamo put missed pear");
        await Third.StartAsync();
        await _failures.RepeatAsync(First, _failures.LineOf(DeadNode, "verify"));

        Third.Kill();
        Third.LoseDisk();
        Third.Settings += "\ndynamo.storage.require-store = on";
        await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(Third.DataDir).FullName, "start-empty"), "");
        await Third.StartAsync();
        await _failures.RepeatAsync(Third, "dynamo admin ready");
        await _failures.UntilStatusLacksAsync(First, "refilling");
        await _failures.RepeatAsync(First, _failures.LineOf(DeadNode, "verify"));

        await KillAsync(Third);
        var spare = _cluster.Add();
        _failures.Names["n6"] = spare.Name;
        await spare.StartAsync();
        await _failures.UntilStatusHasAsync(First, "joining");
        var steps = _failures.StepsOf(DeadNode).SkipWhile(step => !step.Line.Contains("replace", StringComparison.Ordinal));
        foreach (var step in steps.SkipLast(1)) await _failures.DoneAsync(First, step.Line);
        Assert.Equal("apple\npear\n", await _failures.DoneAsync(spare, "dynamo get early --pr 3 --r 3; dynamo get missed"));

        await KillAsync(spare);
        _failures.Names["n3"] = spare.Name;
        await _failures.DoneAsync(First, $"{_failures.LineOf(DeadNode, "force-remove")}; {_failures.LineOf(DeadNode, "commit")}");
        Assert.Equal("apple\n", await _failures.DoneAsync(First, "dynamo get early"));
    }

    [Fact]
    public async Task A_bucket_is_dropped_and_a_store_is_copied_into_a_new_one()
    {
        await _failures.DoneAsync(First, "dynamo put line text --bucket logs");
        foreach (var step in _failures.StepsOf("Dropping a bucket")) await _failures.DoneAsync(First, step.Line);
        Assert.Equal("", await _failures.DoneAsync(First, "dynamo list --bucket logs"));

        Third.Kill();
        _failures.Names[DataDir] = Third.DataDir;
        await _failures.DoneAsync(First, _failures.LineOf("Disk faults", "is-a-copy"));
        await Third.StartAsync();
        await _failures.RepeatAsync(Third, "dynamo admin ready");
        await _failures.RepeatAsync(First, _failures.LineOf("Disk faults", "verify"));
        Assert.Equal("apple\n", await _failures.DoneAsync(Third, "dynamo get early --pr 3 --r 3"));
    }

    [Fact]
    public async Task Volumes_are_put_back()
    {
        await RestartAsync(_cluster.Nodes, Unmount);
        await _disasters.UntilStatusHasAsync(First, "waits for a cluster");
        await RestartAsync(_cluster.Nodes, Mount);
        await _disasters.RepeatAsync(First, "dynamo get early");

        WiredNode[] unmounted = [.. _cluster.Nodes.Skip(1)];
        await RestartAsync(unmounted, Unmount);
        await _disasters.UntilStatusHasAsync(First, "acknowledged writes may be lost");
        await _disasters.RepeatAsync(First, "dynamo put interim pear --w 3");
        foreach (var node in unmounted)
        {
            await RestartAsync([node], Mount);
            await _disasters.RepeatAsync(node, "dynamo admin ready");
            await _disasters.UntilStatusLacksAsync(First, "refilling");
            await _disasters.RepeatAsync(First, _disasters.LineOf("Put the volumes back", "verify"));
        }
        await FinishAsync();

        Assert.Equal("apple\npear\n", await _disasters.DoneAsync(Third, "dynamo get early; dynamo get interim"));

        static void Unmount(WiredNode node) => Directory.Move(node.DataDir, $"{node.DataDir}.volume");

        static void Mount(WiredNode node)
        {
            node.LoseDisk();
            Directory.Move($"{node.DataDir}.volume", node.DataDir);
        }
    }

    [Fact]
    public async Task A_cluster_is_started_from_copies_and_then_rebuilt_from_a_backup()
    {
        await _disasters.DoneAsync(First, "dynamo admin backup backups");
        foreach (var node in _cluster.Nodes)
        {
            node.Kill();
            _disasters.Names[DataDir] = node.DataDir;
            await _disasters.DoneAsync(First, _disasters.LineOf("Start from copies", "is-a-copy"));
        }
        await Task.WhenAll(_cluster.Nodes.Select(node => node.StartAsync()));
        await _disasters.DoneAsync(First, _disasters.LineOf("Start from copies", "init"));
        await _disasters.UntilStatusHasAsync(First, "had no complete replica left");
        await FinishAsync();
        Assert.Equal("apple\n", await _disasters.DoneAsync(First, "dynamo get early"));

        await RestartAsync(_cluster.Nodes, node => node.LoseDisk());
        foreach (var step in _disasters.StepsOf("Rebuild from a backup")) await _disasters.DoneAsync(First, step.Line);
        Assert.Equal("apple\n", await _disasters.DoneAsync(First, "dynamo get early"));
    }

    private async Task KillAsync(WiredNode node)
    {
        node.Kill();
        await _failures.UntilStatusHasAsync(First, $"{node.Name} .* down ");
    }

    private static async Task RestartAsync(IReadOnlyList<WiredNode> nodes, Action<WiredNode> changeDisk)
    {
        await Task.WhenAll(nodes.Select(node => node.StopAsync()));
        foreach (var node in nodes) changeDisk(node);
        await Task.WhenAll(nodes.Select(node => node.StartAsync()));
    }

    private async Task FinishAsync()
    {
        await _disasters.UntilStatusLacksAsync(First, "refilling");
        await _disasters.RepeatAsync(First, _disasters.LineOf("Finish", "verify"));
        await _disasters.DoneAsync(First, _disasters.LineOf("Finish", "accept-losses"));
        await _disasters.UntilStatusLacksAsync(First, "accept-losses");
    }
}
