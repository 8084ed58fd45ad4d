using Dynamo.Client;
using Dynamo.Core.Ring;

namespace Dynamo.Testing;

public sealed partial class TestCluster
{
    private readonly List<TestCluster> _linked = [];

    /// <summary>The cluster's name, which other data centres know it by.</summary>
    public string Name { get; private set; } = "dynamo";

    private NodeId Contact => _systems.Keys.First();

    /// <summary>Starts another data centre, links it, and waits until it is seeded. It stops with this cluster.</summary>
    /// <param name="name">Its cluster name.</param>
    /// <param name="nodes">Its node count.</param>
    /// <param name="options">Null: those of this cluster.</param>
    public async Task<TestCluster> AddDatacenterAsync(string name, int nodes = 3, TestClusterOptions? options = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        options ??= _options;
        var hocon = $"{options.Hocon}\ndynamo.cluster {{ name = \"{name}\", secret = \"\"\"{_secret}\"\"\" }}";
        var other = new TestCluster(nodes, options with { Hocon = hocon }, _network);
        _linked.Add(other);
        await other.FoundAsync();
        await AdminAt(Contact).LinkAsync(AddressOf(Contact), other.AddressOf(other.Contact), _options.Timeout);
        await SyncAsync(other);
        return other;
    }

    /// <summary>Cuts this data centre off from all others, until <see cref="HealAsync"/> of any of them.</summary>
    public void CutLinks() => _network.Partition(_addresses.Values.Select(address => address.Port));

    /// <summary>Waits until this data centre and another have each other's writes so far.</summary>
    public async Task SyncAsync(TestCluster other)
    {
        try
        {
            await AdminAt(Contact).SyncAsync(AddressOf(Contact), other.Name, _options.Timeout);
        }
        catch (DynamoUnavailableException e)
        {
            throw new TimeoutException(e.Message, e);
        }
    }
}
