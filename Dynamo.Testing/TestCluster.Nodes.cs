using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Dynamo.Actors.Node;
using Dynamo.Actors.Settings;
using Dynamo.Client;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Storage.Memory;

namespace Dynamo.Testing;

// Addresses, stores and actor systems of the nodes.
public sealed partial class TestCluster
{
    private const int Partitions = 64;

    // Below the ephemeral port range, so that no outbound connection takes a crashed node's port.
    private const int FirstPort = 10_000, Ports = 10_000;
    private static int s_lastPort = Random.Shared.Next(Ports);

    private readonly TestClusterOptions _options;
    private readonly TestNetwork _network;
    private readonly NodeId[] _founders;
    private readonly OrderedDictionary<NodeId, NodeAddress> _addresses = [];
    private readonly Dictionary<NodeId, IStorageEngine> _engines = [];
    private readonly Dictionary<NodeId, ActorSystem> _systems = [];
    private readonly List<ActorSystem> _allSystems = [];
    private readonly ConcurrentQueue<DynamoClient> _clients = new();
    private int _lastNode;
    private string _secret = "";

    private TestCluster(int nodes, TestClusterOptions options, TestNetwork? network = null)
    {
        (_options, _network) = (options, network ?? new TestNetwork());
        _founders = [.. Enumerable.Range(0, nodes).Select(_ => AddNode())];
    }

    /// <summary>The founders' ring under default settings.</summary>
    internal HashRing Ring => HashRing.Founding(_founders, Partitions, Replicas);

    private int Replicas => Math.Min(3, _founders.Length);

    internal IStorageEngine EngineOf(NodeId node) => _engines[node];

    /// <summary>Starts a stopped node without waiting for it.</summary>
    internal void Start(NodeId node, bool withData = true)
    {
        var address = AddressOf(node);
        if (!withData || !_engines.ContainsKey(node))
            _engines[node] = _options.Disk(node, new MemoryEngine(new StoreId(_network.NextStoreId())));
        _systems[node] = StartSystem(node, _engines[node], address, "");
    }

    /// <summary>Starts a stopped node at a new address.</summary>
    internal void StartElsewhere(NodeId node, bool withData)
    {
        _addresses[node] = FreeAddress();
        Start(node, withData);
    }

    /// <summary>Starts a node under a name that is in use.</summary>
    internal ActorSystem StartSecond(NodeId name, IStorageEngine engine, string hocon = "", NodeAddress? at = null) =>
        StartSystem(name, engine, at ?? FreeAddress(), hocon);

    private async Task FoundAsync()
    {
        foreach (var node in _founders) Start(node);
        await AdminAt(_founders[0]).InitAsync(AddressOf(_founders[0]), _options.Timeout);
        await AwaitMembershipAsync();
    }

    private NodeId AddNode()
    {
        var node = new NodeId($"n{++_lastNode}");
        _addresses[node] = FreeAddress();
        return node;
    }

    private DynamoClient Owned(DynamoClient client)
    {
        _clients.Enqueue(client);
        return client;
    }

    private ActorSystem StartSystem(NodeId node, IStorageEngine engine, NodeAddress address, string hocon)
    {
        var quorum = (Replicas / 2) + 1;
        var given = ConfigurationFactory.ParseString($$"""
            dynamo {
              node.name = {{node}}
              ring.partitions = {{Partitions}}
              bucket { n = {{Replicas}}, r = {{quorum}}, w = {{quorum}} }
              cluster.founders = [{{string.Join(',', _founders)}}]
              cluster.seeds = [{{string.Join(',', _addresses.Values.Select(seed => $"\"{seed}\""))}}]
              gossip { interval = 200ms, heartbeat-interval = 200ms }
              anti-entropy.interval = 200ms
              transfers { retry-interval = 200ms, drop-delay = 1s }
            }
            akka {
              loglevel = OFF
              stdout-loglevel = OFF
              remote.retry-gate-closed-for = 100ms
              remote.dot-netty.tcp { hostname = "{{address.Host}}", port = {{address.Port}} }
            }
            {{_options.Hocon}}
            {{hocon}}
            """);
        var settings = DynamoSettings.From(given);
        (Name, _secret) = (settings.Cluster.Name, Encoding.UTF8.GetString(settings.Cluster.Secret.AsSpan()));
        var config = PartitionableTransport.Around(given)
            .WithFallback(DynamoSettings.Reference).WithFallback(WireConfig.Fallback);
        _network.Start(address.Port);
        var system = ActorSystem.Create(NodePaths.SystemName, BootstrapSetup.Create().WithConfig(config).And(_network));
        _allSystems.Add(system);
        DynamoNode.Start(system, settings, engine);
        return system;
    }

    private static NodeAddress FreeAddress()
    {
        for (var attempt = 1; ; attempt++)
        {
            var port = FirstPort + (Interlocked.Increment(ref s_lastPort) % Ports);
            using var probe = new TcpListener(IPAddress.Loopback, port);
            try
            {
                probe.Start();
                return new NodeAddress("127.0.0.1", port);
            }
            catch (SocketException) when (attempt < Ports)
            {
                // The port is in use.
            }
        }
    }
}
