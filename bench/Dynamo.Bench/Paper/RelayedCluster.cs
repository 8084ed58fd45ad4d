using System.Diagnostics;
using System.Net.Sockets;
using Dynamo.Bench.Processes;
using Dynamo.Bench.Product;

namespace Dynamo.Bench.Paper;

/// <summary>Five durable nodes whose traffic with each other passes through this process, which can cut it.</summary>
internal sealed class RelayedCluster : IAsyncDisposable
{
    public const int Nodes = 5;

    /// <summary>A partition cuts so many nodes off from the others.</summary>
    public const int Minority = 2;

    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    private readonly List<Relay> _relays = [];
    private readonly Peer _nodes;
    private readonly CancellationToken _cancellation;
    private volatile TaskCompletionSource? _partition;
    private volatile int _liveNodes = Nodes;
    private volatile bool _isInitialized;

    private RelayedCluster(Peer nodes, CancellationToken cancellation)
    {
        _nodes = nodes;
        _cancellation = cancellation;
        Urls = [.. nodes.Addresses.Select(address => $"http://127.0.0.1:{RelayedNodes.PortsOf(address).Http}")];
    }

    public IReadOnlyList<string> Urls { get; }

    public static async Task<RelayedCluster> StartAsync(Build build, CancellationToken cancellation)
    {
        var nodes = await Peer.StartServersAsync(
            RelayedNodes.SystemName, build with { Nodes = Nodes }, cancellation);
        var cluster = new RelayedCluster(nodes, cancellation);
        try
        {
            for (var node = 0; node < Nodes; node++) cluster.OpenRelay(node);
            await new HostCommands(build.Path, RelayedNodes.SystemName, memoryMiB: 0, [.. nodes.Addresses.Select(RelayedNodes.PortsOf)])
                .InitAsync();
            cluster._isInitialized = true;
            for (var node = 0; node < Nodes; node++) await cluster.UntilReadyAsync(node);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>A random node that is up, on either side of a partition, as a load balancer would choose it.</summary>
    public int AnyNode() => Random.Shared.Next(_liveNodes);

    /// <summary>Kills the last node, starts it again after a time, and waits until it is ready.</summary>
    public async Task KillForAsync(TimeSpan time)
    {
        _liveNodes = Nodes - 1;
        using (var victim = Process.GetProcessById(_nodes.NodeIds[^1])) victim.Kill();
        await Task.Delay(time, _cancellation);
        await _nodes.RestartLastNodeAsync(ProductNodes.Restart);
        await UntilReadyAsync(Nodes - 1);
        _liveNodes = Nodes;
    }

    public async Task PartitionForAsync(TimeSpan time)
    {
        var partition = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _partition = partition;
        await Task.Delay(time, _cancellation);
        partition.SetResult();
    }

    public async ValueTask DisposeAsync()
    {
        await _nodes.DisposeAsync();
        foreach (var relay in _relays) relay.Dispose();
    }

    private void OpenRelay(int node) =>
        _relays.Add(new Relay(RelayedNodes.PortsOf(_nodes.Addresses[node]), caller => GateOf(caller, node)));

    private Func<Task> GateOf(Socket connection, int callee)
    {
        var caller = SocketOwners.IndexOfCaller(connection, _nodes.NodeIds);
        // The command that creates the cluster is the only other caller.
        if (caller < 0 && !_isInitialized) return () => Task.CompletedTask;
        // The relay closes such a connection, because it might cross the partition. A node dials again.
        if (caller < 0) throw new BenchException("a connection to a node is not from a node");
        if (IsInMinority(caller) == IsInMinority(callee)) return () => Task.CompletedTask;
        return () => _partition?.Task ?? Task.CompletedTask;

        static bool IsInMinority(int node) => node < Minority;
    }

    private async Task UntilReadyAsync(int node)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.Timeout = TimeSpan.FromSeconds(5);
        var clock = Stopwatch.StartNew();
        while (!await IsReadyAsync(http, node))
        {
            if (!Directory.Exists($"/proc/{_nodes.NodeIds[node]}"))
                throw new BenchException($"node n{node + 1} ended during its start");
            if (clock.Elapsed > StartLimit)
                throw new BenchException($"node n{node + 1} is not ready after {StartLimit.TotalMinutes} minutes");
            await Task.Delay(PollInterval, _cancellation);
        }
    }

    private async Task<bool> IsReadyAsync(HttpClient http, int node)
    {
        try
        {
            using var response = await http.GetAsync($"{Urls[node]}/health/ready", _cancellation);
            return response.IsSuccessStatusCode;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
        {
            return false;
        }
    }
}
