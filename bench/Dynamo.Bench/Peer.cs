using Dynamo.Bench.Processes;
using Dynamo.Bench.Product;
using Dynamo.Bench.Rivals;

namespace Dynamo.Bench;

/// <summary>A system under comparison: its node processes.</summary>
internal sealed class Peer : IAsyncDisposable
{
    private static readonly TimeSpan StartLimit = TimeSpan.FromMinutes(2);
    private Child? _holder;
    private int[] _paused = [];
    private SlowSyncs? _syncs;

    private Peer(string name) => Name = name;

    public string Name { get; }

    /// <summary>The nodes are those of a <see cref="Rival"/>, and may fork processes.</summary>
    public bool IsRival { get; private init; }

    public IReadOnlyList<int> NodeIds { get; private set; } = [];

    /// <summary>The nodes' addresses, in the order of their process ids.</summary>
    public IReadOnlyList<string> Addresses { get; private set; } = [];

    public static bool IsProduct(string system) => system.Split('-')[0] is "dynamo" or "http";

    /// <summary>Starts the product, a rival or etcd, empty.</summary>
    public static async Task<Peer> StartServersAsync(string system, Build build, CancellationToken cancellation)
    {
        var peer = new Peer(NameOf(system, build)) { IsRival = Rival.Find(system) is not null };
        if (build.SyncDelayMs > 0) peer._syncs = new SlowSyncs { DelayMs = build.SyncDelayMs };
        try
        {
            string[] words = ["node", IsProduct(system) ? "dynamo" : system, .. OptionsOf(build)];
            if (build.Setting is { } setting) words = [.. words, "--set", setting];
            // One process of this program holds all nodes.
            peer._holder = Child.Start(words, peer._syncs);
            var said = (await peer._holder.HearAsync(StartLimit, cancellation)).Split(' ');
            peer.NodeIds = [.. said[0].Split(',').Select(int.Parse)];
            peer.Addresses = said[1..];
            return peer;
        }
        catch
        {
            await peer.DisposeAsync();
            throw;
        }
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
        if (_holder is not null) await _holder.DisposeAsync();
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

    private async Task<string[]> OrderAsync(string order)
    {
        await _holder!.TellAsync(order);
        return (await _holder.HearAsync(StartLimit, CancellationToken.None)).Split(' ');
    }
}
