using System.Collections.Concurrent;
using System.Security.Cryptography;
using Dynamo.Backup.Format;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Backup;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Protocol;

namespace Dynamo.Backup.Nodes;

/// <summary>The stores of all nodes of a cluster, and which of them cannot be read. A node that was lost is not asked again.</summary>
internal sealed class ClusterStores : IDisposable
{
    private readonly StoreReader[] _stores;
    private readonly Task<NodeId[]> _down;
    private readonly NodeQuestions _nodes;
    private readonly TimeSpan _timeout;
    private readonly CancellationToken _cancellation;
    private readonly TimeSpan _restartsCountFrom;
    // Nodes end a hold after a minute and an idle snapshot after ten, and a backup may need either for longer.
    private static readonly TimeSpan KeepEvery = TimeSpan.FromSeconds(15);
    private readonly ConcurrentDictionary<NodeId, string> _lost = [];

    // Assumed from the contact's state until a node gives its own account.
    private readonly ConcurrentDictionary<NodeId, ReplicaCoverage> _replicas = [];
    private readonly CancellationTokenSource _ended = new();
    private volatile bool _holdsReaping;
    private ReapingHeld[] _held = [];
    private TimeSpan _heldAt;

    /// <param name="only">The nodes to read. All others count as lost from the start. Null: all are read.</param>
    public ClusterStores(
        NodeQuestions nodes, ClusterDirectory cluster, TimeSpan timeout, CancellationToken cancellation,
        IReadOnlyCollection<NodeId>? only = null)
    {
        Cluster = cluster;
        (_nodes, _timeout, _cancellation) = (nodes, timeout, cancellation);
        // A node that has only just started may still count as down.
        _restartsCountFrom = nodes.Now - timeout;
        foreach (var node in Coverage.Holders(cluster.State).Where(node => only?.Contains(node) == false))
            _lost[node] = "it has missed an earlier point";
        _down = nodes.DownAsync(cluster with { Unreachable = cluster.Unreachable.RemoveAll(IsLost) }, timeout, cancellation);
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

    /// <summary>The nodes that are read, and whose snapshots are whole.</summary>
    public IEnumerable<NodeId> Whole => _replicas
        .Where(node => !IsLost(node.Key) && node.Value is { Incomplete.Count: 0, HasDamagedHints: false }).Select(node => node.Key);

    public IEnumerable<StoreReader> Left => _stores.Where(store => !IsLost(store.Node));

    public bool IsAnyLeft => Left.Any();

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
    /// <remarks>It does nothing in a cluster with nodes of 0.15.0.</remarks>
    public async Task HoldReapingAsync()
    {
        (_holdsReaping, _heldAt) = (Cluster.State.Level >= FeatureLevel.V0160, _nodes.Now);
        _held = _holdsReaping ? await AskAllAsync(store => store.HoldReapingAsync(isRenewal: false)) : [];
    }

    /// <summary>Call before the snapshots.</summary>
    /// <returns>The place in each store's log from which the next point lists its keys.</returns>
    public async Task<Dictionary<NodeId, LogPlace>> LogKeysAsync()
    {
        var places = new ConcurrentDictionary<NodeId, LogPlace>();
        await AskAllAsync(async store =>
        {
            var logged = await store.LogKeysAsync();
            places[store.Node] = logged.Place;
            return logged;
        });
        return places.ToDictionary();
    }

    /// <summary>A node whose hold has lapsed is lost.</summary>
    /// <returns>Null: no node has told the cluster's time.</returns>
    public Task<BackupSpan?> TakeSnapshotsAsync() => EndHoldsAsync(store => store.TakeSnapshotAsync(Ring.PartitionCount));

    /// <summary>Takes the snapshots of a point, and enters the nodes' accounts into <see cref="Coverage"/>.</summary>
    /// <inheritdoc cref="TakeSnapshotsAsync" path="/returns"/>
    public Task<BackupSpan?> TakePointsAsync(IReadOnlyDictionary<NodeId, LogPlace> since) => EndHoldsAsync(async store =>
        _replicas[store.Node] = (await store.TakePointAsync(since[store.Node])).Coverage);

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

    /// <summary>The hints of all nodes, each key once.</summary>
    public async Task<IAsyncEnumerable<BackupItem>> HintsAsync()
    {
        var hints = await AskAllAsync(async store => (await store.HintOwnersAsync()).Select(store.HintsAsync).ToArray());
        return Merged([.. hints.SelectMany(ofNode => ofNode)]);
    }

    /// <summary>What a node has handed over to a newcomer by now is with that one only.</summary>
    /// <param name="now">From after the snapshots.</param>
    /// <exception cref="BackupException">A node has joined.</exception>
    public void RequireNoNewcomer(ClusterDirectory now)
    {
        if (Coverage.Holders(now.State).Except(Coverage.Holders(Cluster.State)).ToArray() is [var newcomer, ..])
            throw new BackupException($"node {newcomer} joined as the backup started: run it again");
    }

    /// <summary>Tells one node the age of a backup or a point.</summary>
    /// <returns>False: none has confirmed it.</returns>
    public async Task<bool> TryAnnounceAsync<T>(T announcement)
        where T : class, IWireMessage
    {
        foreach (var node in Cluster.State.Present.Where(member => !IsLost(member.Id)))
            if ((await DynamoResult.OfAsync(_nodes.AskGossiperAsync<T>(node.Address, announcement, _timeout, _cancellation))).IsDone)
                return true;
        return false;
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

    private async Task<BackupSpan?> EndHoldsAsync<T>(Func<StoreReader, Task<T>> takeSnapshot)
        where T : class
    {
        await AskAllAsync(async store =>
        {
            if (_holdsReaping) await store.HoldReapingAsync(isRenewal: true);
            return await takeSnapshot(store);
        });
        _holdsReaping = false;
        if (_held is []) return null;
        var endMs = _held.Max(node => node.ClusterMs + node.MaxSkewMs) + (long)Math.Ceiling((_nodes.Now - _heldAt).TotalMilliseconds);
        return new(DateTimeOffset.FromUnixTimeMilliseconds(_held.Min(node => node.ClusterMs)),
            DateTimeOffset.FromUnixTimeMilliseconds(endMs));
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
