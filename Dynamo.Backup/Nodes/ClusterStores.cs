using System.Collections.Concurrent;
using System.Security.Cryptography;
using Dynamo.Client.Admin;
using Dynamo.Core.Backup;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Backup.Nodes;

/// <summary>The stores of all nodes of a cluster, and which of them cannot be read. A node that was lost is not asked again.</summary>
internal sealed class ClusterStores : IDisposable
{
    private readonly StoreReader[] _stores;
    private readonly Task<NodeId[]> _down;
    private readonly NodeQuestions _nodes;
    private readonly TimeSpan _restartsCountFrom;
    // Nodes end a hold after a minute and an idle snapshot after ten, and a backup may need either for longer.
    private static readonly TimeSpan KeepEvery = TimeSpan.FromSeconds(15);
    private readonly ConcurrentDictionary<NodeId, string> _lost = [];

    // Assumed from the contact's state until a node gives its own account.
    private readonly ConcurrentDictionary<NodeId, ReplicaCoverage> _replicas = [];
    private readonly CancellationTokenSource _ended = new();
    private volatile bool _holdsReaping;

    public ClusterStores(NodeQuestions nodes, ClusterDirectory cluster, TimeSpan timeout, CancellationToken cancellation)
    {
        Cluster = cluster;
        _nodes = nodes;
        // A node that has only just started may still count as down.
        _restartsCountFrom = nodes.Now - timeout;
        _down = nodes.DownAsync(cluster, timeout, cancellation);
        var backup = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
        _stores = [.. cluster.State.Holders.Select(node => new StoreReader(nodes, node, backup, timeout, cancellation))];
        foreach (var node in Coverage.Holders(cluster.State).Except(_stores.Select(s => s.Node))) _lost[node] = "it is gone";
        foreach (var store in _stores)
            _replicas[store.Node] = ReplicaCoverage.Of(new ClusterView(store.Node, cluster.State, []), cluster.Defaults);
        _ = KeepSnapshotsAsync(nodes, _ended.Token);
    }

    public ClusterDirectory Cluster { get; }

    public HashRing Ring => Cluster.State.Ring.Serving;

    /// <summary>The nodes that cannot be read, with the reason.</summary>
    public IReadOnlyDictionary<NodeId, string> Lost => _lost;

    public Coverage Coverage => new(Cluster.State, Cluster.Defaults, _replicas.Where(r => !IsLost(r.Key)).ToDictionary());

    public bool IsAnyLeft => _stores.Any(store => !IsLost(store.Node));

    public bool IsLost(NodeId node) => _lost.ContainsKey(node);

    /// <summary>Whether a lost node has restarted meanwhile, and serves again.</summary>
    public async Task<bool> HasLostNodeRestartedAsync()
    {
        // A node that has sent wrong records still had its snapshot.
        var lost = _stores.Where(store => _lost.GetValueOrDefault(store.Node) is not (null or NodeLostException.WrongDigest));
        var statuses = await Task.WhenAll(lost.Select(store => store.TryStatusAsync()));
        return statuses.Any(status => status is { RingEpoch: > 0 } && _nodes.Now - status.Uptime >= _restartsCountFrom);
    }

    /// <summary>Call before the hints are read. Each node then keeps all tombstones until it has taken its snapshot.</summary>
    /// <returns>The cluster's time at each node. None: the cluster has nodes of 0.15.0, which go on reaping.</returns>
    public async Task<DateTimeOffset[]> HoldReapingAsync()
    {
        _holdsReaping = Cluster.State.Level >= FeatureLevel.V0160;
        var held = _holdsReaping ? await AskAllAsync(store => store.HoldReapingAsync(isRenewal: false)) : [];
        return [.. held.Select(node => DateTimeOffset.FromUnixTimeMilliseconds(node.ClusterMs))];
    }

    /// <summary>A node whose hold has lapsed is lost.</summary>
    public async Task TakeSnapshotsAsync()
    {
        await AskAllAsync(async store =>
        {
            if (_holdsReaping) await store.HoldReapingAsync(isRenewal: true);
            return await store.TakeSnapshotAsync(Ring.PartitionCount);
        });
        _holdsReaping = false;
    }

    /// <summary>Waits for a store's snapshot, and enters the node's account of it into <see cref="Coverage"/>.</summary>
    public async Task<StoreCopy> CopyOfAsync(StoreReader store, Action<double> progress)
    {
        var state = await store.ReadyAsync(progress);
        _replicas[store.Node] = await store.CoverageAsync();
        return new StoreCopy(store, state);
    }

    /// <summary>Asks all stores at once; those of lost nodes have no answer.</summary>
    public async Task<T[]> AskAllAsync<T>(Func<StoreReader, Task<T>> ask)
        where T : class
    {
        var stores = _stores.ToDictionary(store => store.Node);
        foreach (var node in (await _down).Where(stores.ContainsKey)) _lost.TryAdd(node, "it is down");
        var responses = await AskMembers.AllAsync(stores.Keys, IsLost, async node =>
        {
            T? response = null;
            await TryAsync(async () => response = await ask(stores[node]));
            return response;
        });
        return [.. responses.Received];
    }

    /// <summary>Does something with some of the stores, and again without those that are lost meanwhile.</summary>
    public async Task WithoutLostAsync(Func<Task> act)
    {
        while (!await TryAsync(act))
        {
        }
    }

    /// <summary>What the copies hold together, each key once.</summary>
    public IAsyncEnumerable<BackupItem> Merged(IReadOnlyList<IAsyncEnumerable<BackupItem>> copies) =>
        ReplicaMerge.Of(copies, key => Cluster.State.ModeOf(key, Cluster.Defaults));

    /// <summary>Lets the nodes remove their snapshots.</summary>
    public void Dispose()
    {
        _ended.Cancel();
        _ended.Dispose();
        foreach (var store in _stores) store.DropSnapshot();
    }

    // Ends as cancelled.
    private async Task KeepSnapshotsAsync(NodeQuestions nodes, CancellationToken ended)
    {
        while (true)
        {
            await nodes.Pause(KeepEvery, ended);
            foreach (var store in _stores)
            {
                store.KeepSnapshot();
                if (_holdsReaping && !IsLost(store.Node)) store.KeepHold();
            }
        }
    }

    private async Task<bool> TryAsync(Func<Task> act)
    {
        try
        {
            await act();
            return true;
        }
        catch (NodeLostException e)
        {
            _lost[e.Node] = e.Message;
            return false;
        }
    }
}
