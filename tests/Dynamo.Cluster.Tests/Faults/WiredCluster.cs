using System.Collections.Concurrent;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Cluster.Tests.Faults;

/// <summary>Nodes in processes of the built program, whose connections run over wires that can be cut or slowed, one direction at a time.</summary>
internal sealed class WiredCluster : IDisposable
{
    private const string SmallLimits = """
        dynamo.bucket { n = 3, r = 2, w = 2 }
        dynamo.ring.partitions = 16
        dynamo.limits.in-flight = 32
        # Repairs take seconds, as those of a large store take hours.
        dynamo { background.rate = 256KiB, anti-entropy.interval = 3s, transfers.retry-interval = 3s }
        """;

    private readonly ConcurrentDictionary<(int From, int To), Lane> _lanes = [];
    private readonly Machine _machine;
    private readonly string _settings;
    private volatile WiredNode[] _nodes;
    private int _nextIndex;

    /// <summary>A cluster with small limits, in which every kind of fault can strike.</summary>
    public WiredCluster(int nodes, string settings) : this(nodes, $"{SmallLimits}\n{settings}", new Machine())
    {
    }

    public WiredCluster(int founders, string settings, Machine machine)
    {
        _machine = machine;
        _nextIndex = founders;
        _nodes = [.. Enumerable.Range(0, founders).Select(NodeAt)];
        var names = string.Join(", ", Nodes.Select(n => n.Name));
        var seeds = string.Join(", ", Nodes.Select(n => $"\"{n.Address}\""));
        _settings = $"dynamo.cluster {{ founders = [{names}], seeds = [{seeds}] }}\n{settings}";
        foreach (var node in Nodes) node.Settings = _settings;
    }

    public IReadOnlyList<WiredNode> Nodes => _nodes;

    /// <summary>The members that clients and operators are sent to. All of them, if none is in service.</summary>
    public IReadOnlyList<WiredNode> InService => Array.FindAll(_nodes, node => node.IsInService) is [_, ..] some ? some : _nodes;

    /// <summary>Adds a node that is no founder. It has yet to start, join and be put in service.</summary>
    public WiredNode Add()
    {
        var node = NodeAt(_nextIndex++);
        node.Settings = _settings;
        node.IsInService = false;
        _nodes = [.. _nodes, node];
        return node;
    }

    /// <summary>Disposes of a node that has left. Its name is not used again.</summary>
    public void Remove(WiredNode node)
    {
        _nodes = Array.FindAll(_nodes, other => other != node);
        node.Dispose();
    }

    /// <param name="admin">Needed with TLS.</param>
    public async Task StartAsync(DynamoAdmin? admin = null)
    {
        await Task.WhenAll(Nodes.Select(n => n.StartAsync()));
        await using var own = admin is null ? DynamoAdmin.Open() : null;
        await (admin ?? own!).InitAsync(Nodes[0].Address, TimeSpan.FromMinutes(1));
        // The application's certificate is not confined.
        if (admin is not null) await admin.SetDenyByDefaultAsync(Nodes[0].Address, denies: false, TimeSpan.FromMinutes(1));
    }

    /// <summary>The lanes from a node to all others.</summary>
    public IEnumerable<Lane> From(WiredNode node) => Nodes.Where(n => n != node).Select(n => LaneOf(node.Index, n.Index));

    /// <summary>The lanes from all others to a node.</summary>
    public IEnumerable<Lane> To(WiredNode node) => Nodes.Where(n => n != node).Select(n => LaneOf(n.Index, node.Index));

    public void Dispose()
    {
        foreach (var node in Nodes) node.Dispose();
    }

    // Clients and administrators have wires of their own, to which nothing happens.
    private Wire WireTo(int node, int fromPort)
    {
        var target = Array.Find(_nodes, other => other.Index == node);
        if (target is null || Nodes.Count == 1) return Wire.Whole;
        var socket = Sockets.Between(fromPort, target.Address.Port);
        var dialler = Nodes.FirstOrDefault(other => other.Holds(socket));
        return dialler is null ? Wire.Whole : new Wire(LaneOf(dialler.Index, node), LaneOf(node, dialler.Index));
    }

    private Lane LaneOf(int from, int to) => _lanes.GetOrAdd((from, to), _ => new Lane());

    private WiredNode NodeAt(int index) => new(index, port => WireTo(index, port), _machine);
}

/// <summary>What each node of a <see cref="WiredCluster"/> runs on.</summary>
internal sealed record Machine
{
    /// <summary>A machine with the test's own disk and clock.</summary>
    public static Machine Plain { get; } = new() { HasSmallDisk = false, HasOwnClock = false };

    /// <summary>The CPUs that the node assumes. Null: the real ones.</summary>
    public int? Cpus { get; init; }

    public bool HasSmallDisk { get; init; } = SmallDisk.WhyNot is null;

    public bool HasOwnClock { get; init; } = OwnClock.WhyNot is null;

    /// <summary>Gets the node's name and each line of its log.</summary>
    public Action<string, string>? OnLog { get; init; }

    /// <inheritdoc cref="HostProcess.KeepsOutput"/>
    public bool KeepsOutput { get; init; } = true;
}

/// <summary>One node of a <see cref="WiredCluster"/>, with what can happen to its machine.</summary>
internal sealed class WiredNode : IDisposable
{
    private const int DiskMegabytes = 256;
    private readonly HostProcess _host = new();
    private readonly Door _door;
    private readonly Machine _machine;

    public WiredNode(int index, Func<int, Wire> wireFromPort, Machine machine)
    {
        Index = index;
        _machine = machine;
        _host.OnLine = line => machine.OnLog?.Invoke(Name, line);
        _host.KeepsOutput = machine.KeepsOutput;
        _host.LinkLogTo(HostProcess.StandardOutput);
        _door = new Door(_host.Address) { WireFromPort = wireFromPort };
        Address = NodeAddress.Parse($"127.0.0.1:{_door.Port}");
        if (machine.HasSmallDisk) Disk = new SmallDisk(_host.DataDir, DiskMegabytes);
    }

    public int Index { get; }

    public HostProcess Host => _host;

    public string Name => $"n{Index + 1}";

    /// <summary>Where others reach it: its door.</summary>
    public NodeAddress Address { get; }

    public int HttpPort { get; } = Cli.FreePorts(1);

    public string Settings { get; set; } = "";

    public bool IsInService { get; set; } = true;

    /// <inheritdoc cref="HostProcess.Program"/>
    public string Program
    {
        get => _host.Program;
        set => _host.Program = value;
    }

    /// <summary>The configuration file of the last start.</summary>
    public string ConfigFile => _host.At("node.conf");

    public string DataDir => _host.DataDir;

    /// <summary>Null: the machine's own.</summary>
    public SmallDisk? Disk { get; }

    /// <summary>Null: the machine's own.</summary>
    public OwnClock? Clock { get; private set; }

    public int ProcessId => _host.ProcessId;

    /// <param name="socket">See <see cref="Sockets.Between"/>.</param>
    public bool Holds(string? socket) => socket is not null && Sockets.IsHeldBy(ProcessId, socket);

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
        if (_machine.HasOwnClock) Clock ??= await OwnClock.InAsync(_host.At(""));
        var variables = Clock?.Variables.ToDictionary() ?? [];
        if (_machine.Cpus is { } cpus) variables["DOTNET_PROCESSOR_COUNT"] = $"{cpus}";
        _host.Variables = variables;
        return await _host.TryStartAsync($$"""
            dynamo.node.name = {{Name}}
            dynamo.http.port = {{HttpPort}}
            akka.remote.dot-netty.tcp.public-port = {{Address.Port}}
            {{Settings}}
            """);
    }

    public void Kill() => _host.Kill();

    /// <summary>Stops the node as a service manager does.</summary>
    public Task<Outcome> StopAsync()
    {
        Cli.Signal(ProcessId, "TERM");
        return _host.EndAsync();
    }

    public void LoseDisk()
    {
        if (Disk is not null) Disk.Wipe();
        else if (Directory.Exists(_host.DataDir)) Directory.Delete(_host.DataDir, recursive: true);
    }

    public void Dispose()
    {
        _door.Dispose();
        if (ProcessId != 0) Kill();
        Disk?.Dispose();
        _host.Dispose();
    }
}
