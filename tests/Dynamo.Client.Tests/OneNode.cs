using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Testing;

namespace Dynamo.Client.Tests;

/// <summary>A real cluster of one node, which the tests of a class share.</summary>
public sealed class OneNode : IAsyncLifetime
{
    public TestCluster Cluster { get; private set; } = null!;

    public DynamoClient Client { get; private set; } = null!;

    public DynamoAdmin Admin => DynamoAdmin.In(Cluster.SystemOf(Cluster.Nodes[0]));

    public NodeAddress Address => Cluster.AddressOf(Cluster.Nodes[0]);

    public async Task InitializeAsync()
    {
        Cluster = await TestCluster.StartAsync(1);
        Client = await Cluster.ConnectAsync();
    }

    public Task DisposeAsync() => Cluster.DisposeAsync().AsTask();
}
