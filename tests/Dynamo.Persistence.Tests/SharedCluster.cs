using Dynamo.Client;
using Dynamo.Testing;

namespace Dynamo.Persistence.Tests;

[CollectionDefinition(nameof(SharedCluster))]
public sealed class SharedCluster : IAsyncLifetime, ICollectionFixture<SharedCluster>
{
    public TestCluster Nodes { get; private set; } = null!;

    public DynamoClient Client { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        Nodes = await TestCluster.StartAsync(3);
        Client = await Nodes.ConnectAsync();
    }

    public Task DisposeAsync() => Nodes.DisposeAsync().AsTask();
}
