using Akka.Actor;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Client.Messages;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Testing;

/// <summary>
/// A cluster inside the test process, for any test framework. Each node is an actor system on a loopback port, with an
/// in-memory store that survives a crash. Change the cluster from one thread at a time. A wait that runs out throws a
/// <see cref="TimeoutException"/> that names the obstacle.
/// </summary>
public sealed partial class TestCluster : IAsyncDisposable
{
    /// <summary>The members, crashed or not: n1, n2 and so on.</summary>
    public IReadOnlyList<NodeId> Nodes => [.. _addresses.Keys];

    /// <summary>Options for a client of the code under test, with timeouts that suit a busy machine.</summary>
    public DynamoClientOptions ClientOptions => new()
    {
        Contacts = [.. _addresses.Values],
        Timeout = TimeSpan.FromSeconds(20),
        AttemptTimeout = TimeSpan.FromSeconds(2),
    };

    /// <summary>Starts nodes and waits until they form a ring. N is 3, or the node count if that is less.</summary>
    public static async Task<TestCluster> StartAsync(int nodes = 3, TestClusterOptions? options = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        var cluster = new TestCluster(nodes, options ?? new TestClusterOptions());
        try
        {
            await cluster.FoundAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>A node's address, which a restart keeps.</summary>
    public NodeAddress AddressOf(NodeId node) => _addresses.TryGetValue(node, out var address) ? address
        : throw new ArgumentException($"{node} is not one of {string.Join(", ", Nodes)}", nameof(node));

    /// <summary>A running node's actor system, for its event stream or for <see cref="DynamoAdmin.In"/>.</summary>
    public ActorSystem SystemOf(NodeId node) => _systems.GetValueOrDefault(node)
        ?? throw new InvalidOperationException($"node {node} at {AddressOf(node)} is not running");

    /// <summary>Connects a client that reaches all sides of a partition. It closes with the cluster.</summary>
    public async Task<DynamoClient> ConnectAsync() => Owned(await DynamoClient.ConnectAsync(ClientOptions));

    /// <summary>Creates a client that is on a node's side of any partition, and stops when that node does.</summary>
    public DynamoClient ClientAt(NodeId node) =>
        Owned(DynamoClient.In(SystemOf(node), ClientOptions with { Contacts = [AddressOf(node)] }));

    /// <summary>Starts a <see cref="DynamoProxy"/> in any actor system, such as that of Akka.TestKit.</summary>
    public IActorRef ProxyIn(ActorSystem system) =>
        system.ActorOf(DynamoProxy.PropsFor(Owned(DynamoClient.Create(ClientOptions))));

    /// <summary>Stops a node without draining it or telling its peers, and does not wait for them to notice.</summary>
    public async Task CrashAsync(NodeId node)
    {
        var system = SystemOf(node);
        _network.Crash(AddressOf(node).Port);
        _systems.Remove(node);
        await system.Terminate().WaitAsync(_options.Timeout);
    }

    /// <summary>Starts a node again, crashing it first if it runs, and waits until its peers see it.</summary>
    /// <param name="node">The node.</param>
    /// <param name="withData">False: it starts empty, as with a new disk.</param>
    public async Task RestartAsync(NodeId node, bool withData = true)
    {
        if (_systems.ContainsKey(node)) await CrashAsync(node);
        Start(node, withData);
        await AwaitMembershipAsync();
    }

    /// <summary>Cuts some nodes off from the rest, and waits until both sides notice. Partitions add up.</summary>
    public Task PartitionAsync(params NodeId[] side)
    {
        if (side.Length == 0 || !Nodes.Except(side).Any())
            throw new ArgumentException("a partition needs at least one node on each side", nameof(side));
        _network.Partition(side.Select(node => AddressOf(node).Port));
        return AwaitMembershipAsync();
    }

    /// <summary>Ends all partitions, and waits until the running nodes see each other.</summary>
    public Task HealAsync()
    {
        _network.Heal();
        return AwaitMembershipAsync();
    }

    /// <summary>Starts one more node, adds it to the ring and waits until it has its partitions.</summary>
    public async Task<NodeId> JoinAsync()
    {
        var (contact, node) = (_systems.Keys.First(), AddNode());
        Start(node);
        await AwaitAsync(() => NotStartedAsync(node));
        await AdminAt(contact).JoinAsync(AddressOf(contact), AddressOf(node), _options.Timeout);
        await CommitAsync(contact);
        await AwaitMembershipAsync();
        return node;
    }

    /// <summary>Takes a node out of the ring, and waits until it has handed off its data and stopped.</summary>
    public async Task LeaveAsync(NodeId node)
    {
        var (system, contact) = (SystemOf(node), _systems.Keys.FirstOrDefault(other => other != node, node));
        await AdminAt(contact).LeaveAsync(AddressOf(contact), node, _options.Timeout);
        await CommitAsync(contact);
        await AwaitAsync(() => Task.FromResult(system.WhenTerminated.IsCompleted ? null : $"{node} is still leaving"));
        _systems.Remove(node);
        _addresses.Remove(node);
        await AwaitMembershipAsync();
    }

    /// <summary>Turns a bucket's change feed on or off, and waits until the reachable nodes know.</summary>
    /// <param name="bucket">The bucket's name. It may have keys already.</param>
    /// <param name="retention">From 10 seconds to 365 days; null: off, which expires the consumers' cursors.</param>
    /// <exception cref="DynamoBadRequestException">The name or the retention is invalid.</exception>
    public Task SetFeedAsync(string bucket, TimeSpan? retention) =>
        AdminAt(Contact).SetFeedAsync(AddressOf(Contact), bucket, retention, _options.Timeout);

    /// <summary>Declares an index that the nodes keep. Lookups wait for its build.</summary>
    public Task DeclareIndexAsync(string bucket, string name, IndexDeclaration declaration) =>
        AdminAt(Contact).DeclareIndexAsync(AddressOf(Contact), bucket, name, declaration, _options.Timeout);

    /// <summary>Waits until the ring is settled and each running node knows which nodes it can reach.</summary>
    public Task AwaitMembershipAsync() => AwaitAsync(WrongViewAsync);

    /// <summary>Waits until all hints are delivered and all replicas of every key are equal.</summary>
    /// <exception cref="InvalidOperationException">A node is crashed or cut off.</exception>
    public Task AwaitConvergenceAsync() => !Nodes.Any(node => IsCut(Nodes[0], node))
        ? AwaitAsync(async () => await WrongViewAsync() ?? await DivergenceAsync())
        : throw new InvalidOperationException("replicas cannot converge: a node is crashed or cut off");

    /// <summary>Stops all nodes, and the clients that the cluster has created.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var other in _linked) await other.DisposeAsync();
        while (_clients.TryDequeue(out var client)) await client.DisposeAsync();
        await Task.WhenAll(_allSystems.Select(system => system.Terminate())).WaitAsync(_options.Timeout);
        _systems.Clear();
    }
}
