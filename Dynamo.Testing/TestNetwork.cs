using Akka.Actor.Setup;
using Akka.Event;
using Akka.Remote.Transport;

namespace Dynamo.Testing;

/// <summary>The connections between the nodes of a test, and which links are cut. Nodes are known by port.</summary>
internal sealed class TestNetwork : Setup
{
    private readonly Lock _gate = new();
    private readonly List<(int From, int To, AssociationHandle Handle)> _connections = [];
    private readonly List<HashSet<int>> _partitions = [];
    private readonly HashSet<int> _crashed = [];

    // A cluster's id takes its random bits from a store's id. The ids still rise, so siblings keep their order in every run.
    private ulong _lastStore = (ulong)Random.Shared.Next();

    /// <summary>Unique among all data centres of the test.</summary>
    public ulong NextStoreId() => Interlocked.Increment(ref _lastStore);

    public bool IsCut(int from, int to)
    {
        lock (_gate)
        {
            return _crashed.Contains(from) || _crashed.Contains(to)
                || _partitions.Exists(side => side.Contains(from) != side.Contains(to));
        }
    }

    public void Add(int from, int to, AssociationHandle handle) => Change(() => _connections.Add((from, to, handle)));

    public void Partition(IEnumerable<int> side) => Change(() => _partitions.Add([.. side]));

    public void Heal() => Change(_partitions.Clear);

    public void Crash(int node) => Change(() => _crashed.Add(node));

    public void Start(int node) => Change(() => _crashed.Remove(node));

    private void Change(Action change)
    {
        lock (_gate)
        {
            change();
            foreach (var (from, to, handle) in _connections)
                if (IsCut(from, to)) handle.Disassociate("the test has cut the link", NoLogger.Instance);
            _connections.RemoveAll(connection => IsCut(connection.From, connection.To));
        }
    }
}
