using Dynamo.Core.Membership;

namespace Dynamo.Cluster.Tests.Faults;

/// <summary>Nodes in processes of the built program, whose connections run over wires that can be cut or slowed, one direction at a time.</summary>
internal sealed class WiredCluster : IDisposable
{
    private readonly Lane[][] _lanes;

    public WiredCluster(int nodes, string settings)
    {
        _lanes = [.. Enumerable.Range(0, nodes).Select(_ => Enumerable.Range(0, nodes).Select(_ => new Lane()).ToArray())];
        Nodes = [.. Enumerable.Range(0, nodes).Select(i => new WiredNode(i, handshake => WireTo(i, handshake)))];
        var names = string.Join(", ", Nodes.Select(n => n.Name));
        var seeds = string.Join(", ", Nodes.Select(n => $"\"{n.Address}\""));
        foreach (var node in Nodes)
            node.Settings = $$"""
                dynamo.bucket { n = 3, r = 2, w = 2 }
                dynamo.ring.partitions = 16
                dynamo.limits.in-flight = 32
                # Repairs take seconds, as those of a large store take hours.
                dynamo { background.rate = 256KiB, anti-entropy.interval = 3s, transfers.retry-interval = 3s }
                dynamo.http.port = {{node.HttpPort}}
                dynamo.cluster { founders = [{{names}}], seeds = [{{seeds}}] }
                {{settings}}
                """;
    }

    public IReadOnlyList<WiredNode> Nodes { get; }

    public Task StartAsync() => Task.WhenAll(Nodes.Select(n => n.StartAsync()));

    /// <summary>The lanes from a node to all others.</summary>
    public IEnumerable<Lane> From(WiredNode node) => Nodes.Where(n => n != node).Select(n => _lanes[node.Index][n.Index]);

    /// <summary>The lanes from all others to a node.</summary>
    public IEnumerable<Lane> To(WiredNode node) => Nodes.Where(n => n != node).Select(n => _lanes[n.Index][node.Index]);

    public void Dispose()
    {
        foreach (var node in Nodes) node.Dispose();
    }

    // Clients and administrators have wires of their own, to which nothing happens.
    private Wire WireTo(int node, string handshake) =>
        Nodes.FirstOrDefault(n => Door.IsFrom(handshake, n.Address.Port)) is { } from ? new Wire(_lanes[from.Index][node], _lanes[node][from.Index]) : Wire.Whole;
}

/// <summary>One node of a <see cref="WiredCluster"/>, with what can happen to its machine.</summary>
internal sealed class WiredNode : IDisposable
{
    private const int DiskMegabytes = 256;
    private readonly HostProcess _host = new();
    private readonly Door _door;
    private bool _hasRun;

    public WiredNode(int index, Func<string, Wire?> wires)
    {
        Index = index;
        _door = new Door(_host.Address, wires);
        Address = NodeAddress.Parse($"127.0.0.1:{_door.Port}");
        if (SmallDisk.WhyNot is null) Disk = new SmallDisk(_host.DataDir, DiskMegabytes);
    }

    public int Index { get; }

    public string Name => $"n{Index + 1}";

    /// <summary>Where others reach it: its door.</summary>
    public NodeAddress Address { get; }

    public int HttpPort { get; } = Cli.FreePorts(1);

    public string Settings { get; set; } = "";

    public string DataDir => _host.DataDir;

    /// <summary>Null: the machine's own.</summary>
    public SmallDisk? Disk { get; }

    /// <summary>Null: the machine's own.</summary>
    public OwnClock? Clock { get; private set; }

    public int ProcessId => _host.Process.Id;

    /// <summary>How the process ended by itself, which a node never should; null: it runs.</summary>
    public async Task<string?> EndedAsync()
    {
        if (!_host.Process.HasExited) return null;
        var outcome = await _host.EndAsync();
        return $"{Name} ended by itself with status {outcome.Status}: {outcome.Errors.Trim()}";
    }

    public async Task StartAsync()
    {
        var failure = await TryStartAsync();
        Assert.True(failure is null, $"{Name} does not start: {failure}");
    }

    public async Task<string?> TryStartAsync()
    {
        if (OwnClock.WhyNot is null && !_hasRun)
        {
            Clock = await OwnClock.InAsync(_host.At(""));
            _host.Variables = Clock.Variables;
        }
        _hasRun = true;
        return await _host.TryStartAsync($$"""
            dynamo.node.name = {{Name}}
            akka.remote.dot-netty.tcp.public-port = {{Address.Port}}
            {{Settings}}
            """);
    }

    public void Kill() => _host.Kill();

    public void LoseDisk()
    {
        if (Disk is not null) Disk.Wipe();
        else if (Directory.Exists(_host.DataDir)) Directory.Delete(_host.DataDir, recursive: true);
    }

    public void Dispose()
    {
        _door.Dispose();
        if (_hasRun) Kill();
        Disk?.Dispose();
        _host.Dispose();
    }
}
