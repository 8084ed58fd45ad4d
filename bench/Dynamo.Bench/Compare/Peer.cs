using System.Text.Json;
using Dynamo.Bench.Floor;
using Dynamo.Bench.Load;
using Dynamo.Bench.Processes;
using Dynamo.Bench.Product;
using Dynamo.Bench.Rivals;

namespace Dynamo.Bench.Compare;

/// <summary>A system under comparison: its node processes, and its client in a separate process.</summary>
internal sealed class Peer : IAsyncDisposable
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMinutes(1);
    private const int Nodes = 3;
    private readonly List<Child> _children = [];
    private Child _client = null!;
    private int[] _paused = [];
    private SlowSyncs? _syncs;

    private Peer(string name) => Name = name;

    public string Name { get; }

    /// <summary>The nodes are those of a <see cref="Rival"/>, and may fork processes.</summary>
    public bool IsRival { get; private init; }

    public IReadOnlyList<int> NodeIds { get; private set; } = [];

    /// <summary>The nodes' addresses, in the order of their process ids.</summary>
    public IReadOnlyList<string> Addresses { get; private set; } = [];

    public int ClientId => _client.Id;

    public static IReadOnlyList<string> Systems { get; } = [Etcd.Name, "dynamo", "dynamo-durable", "http", "http-batch"];

    public static bool IsProduct(string system) => system.Split('-')[0] is "dynamo" or "http";

    public static async Task<Peer> StartAsync(string system, Build build, int valueBytes, CancellationToken cancellation)
    {
        var peer = new Peer(NameOf(system, build));
        try
        {
            var words = system switch
            {
                "http" or "http-batch" => [system, .. (await peer.StartProductAsync(build, "durable", cancellation))[1..]],
                Etcd.Name => [system, .. await peer.StartServersAsync(["node", system], cancellation)],
                _ => await peer.StartProductAsync(build, EngineOf(system), cancellation),
            };
            peer._client = peer.Start(["client", .. words, "--value-bytes", $"{valueBytes}"]);
            await peer._client.HearAsync(StartLimit, cancellation);
            var filled = await peer.RunAsync(LoadOrder.Fill, cancellation);
            if (filled.AllOperations < Keys.Count) throw new BenchException($"{peer.Name}: could not be filled: {filled.FirstError}");
            return peer;
        }
        catch
        {
            await peer.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts the product, a rival, etcd or the RocksDB floor, empty and without a client.</summary>
    public static async Task<Peer> StartServersAsync(
        string system, Build build, int valueBytes, CancellationToken cancellation)
    {
        var peer = new Peer(NameOf(system, build)) { IsRival = Rival.Find(system) is not null };
        if (build.SyncDelayMs > 0) peer._syncs = new SlowSyncs { DelayMs = build.SyncDelayMs };
        try
        {
            if (IsProduct(system)) await peer.StartProductAsync(build, EngineOf(system), cancellation);
            else if (system == BareRocksDb.SystemName)
                await peer.StartFloorAsync(system, valueBytes, build.MemoryMiB, cancellation);
            else
                await peer.StartServersAsync(["node", system, .. OptionsOf(build)], cancellation);
            return peer;
        }
        catch
        {
            await peer.DisposeAsync();
            throw;
        }
    }

    public async Task<LoadResult> RunAsync(LoadOrder order, CancellationToken cancellation)
    {
        await _client.TellAsync(JsonSerializer.Serialize(order));
        var answer = await _client.HearAsync(TimeSpan.FromSeconds(order.Settle + order.Seconds) + AnswerTimeout, cancellation);
        return JsonSerializer.Deserialize<LoadResult>(answer) ?? throw new BenchException($"{Name}: its client answered with nothing");
    }

    /// <summary>Carries out the orders in turn, each for a second: the runtime compiles for what it has seen, so it must see all that is measured later.</summary>
    public async Task WarmUpAsync(IReadOnlyList<LoadOrder> orders, int seconds, CancellationToken cancellation)
    {
        for (var second = 0; second < seconds; second++) await RunAsync(orders[second % orders.Count] with { Settle = 0, Seconds = 1 }, cancellation);
    }

    /// <summary>Of all nodes, since they started.</summary>
    public TimeSpan CpuOfNodes()
    {
        var ofChildren = IsRival ? Forks.CpuOf(NodeIds) : TimeSpan.Zero;
        return NodeIds.Aggregate(ofChildren, (sum, id) => sum + Counters.CpuOf(id));
    }

    /// <summary>Starts one more node of the product, which waits until it is joined.</summary>
    public async Task AddNodeAsync()
    {
        var said = await OrderAsync(ProductNodes.Add);
        (NodeIds, Addresses) = ([.. NodeIds, int.Parse(said[0])], [.. Addresses, said[1]]);
    }

    /// <summary>Kills the product's last node, and starts it again as an order of <see cref="ProductNodes"/> says.</summary>
    public async Task RestartLastNodeAsync(string order) => NodeIds = [.. NodeIds.SkipLast(1), int.Parse((await OrderAsync(order))[0])];

    public Counters Read() => Counters.Read(NodeIds, ClientId);

    /// <summary>Pauses the nodes until their next turn, so that they take nothing from the measurement of others.</summary>
    public void Pause()
    {
        _paused = [.. NodeIds];
        foreach (var process in _paused) Signals.Pause(process);
        if (!IsRival) return;
        // The children are listed now, because a paused node forks no more.
        var children = Forks.Of(NodeIds);
        foreach (var child in children) Signals.Pause(child);
        _paused = [.. children, .. _paused];
    }

    public async ValueTask DisposeAsync()
    {
        Resume();
        // The client ends first, so that it does not try to reconnect to ended nodes.
        _children.Reverse();
        foreach (var child in _children) await child.DisposeAsync();
    }

    public void Resume()
    {
        foreach (var process in _paused) Signals.Resume(process);
        _paused = [];
    }

    private static string NameOf(string system, Build build) =>
        IsProduct(system) && build.Label is { } label ? $"{system} {label}" : system;

    private static string[] OptionsOf(Build build) =>
        ["--build", build.Path, "--memory", $"{build.MemoryMiB}", "--nodes", $"{build.Nodes}"];

    private static string EngineOf(string system) => system.Split('-') is [_, var engine] ? engine : "memory";

    private async Task StartFloorAsync(string system, int valueBytes, int memoryMiB, CancellationToken cancellation)
    {
        var ports = new List<string>();
        for (var i = 0; i < Nodes; i++) ports.Add(await Start(["node", system, "--value-bytes", $"{valueBytes}",
            "--memory", $"{memoryMiB}"]).HearAsync(StartLimit, cancellation));
        for (var i = 0; i < Nodes; i++) await _children[i].TellAsync(string.Join(' ', [$"{Nodes - 1 - i}", .. ports.Take(i)]));
        await UntilReadyAsync(cancellation);
        Addresses = ports;
    }

    private async Task<string[]> StartProductAsync(Build build, string engine, CancellationToken cancellation)
    {
        string[] words = ["node", "dynamo", "--engine", engine, .. OptionsOf(build)];
        if (build.Setting is { } setting) words = [.. words, "--set", setting];
        var addresses = await StartServersAsync(words, cancellation);
        return ["dynamo", .. addresses, "--build", build.Path];
    }

    // One process of this program holds all three.
    private async Task<IReadOnlyList<string>> StartServersAsync(IReadOnlyList<string> words, CancellationToken cancellation)
    {
        var said = (await Start(words).HearAsync(StartLimit, cancellation)).Split(' ');
        NodeIds = [.. said[0].Split(',').Select(int.Parse)];
        return Addresses = said[1..];
    }

    private async Task<string[]> OrderAsync(string order)
    {
        await _children[0].TellAsync(order);
        return (await _children[0].HearAsync(StartLimit, CancellationToken.None)).Split(' ');
    }

    private async Task UntilReadyAsync(CancellationToken cancellation)
    {
        foreach (var node in _children) await node.HearAsync(StartLimit, cancellation);
        NodeIds = [.. _children.Select(node => node.Id)];
    }

    private Child Start(IReadOnlyList<string> words)
    {
        _children.Add(Child.Start(words, _syncs));
        return _children[^1];
    }
}
