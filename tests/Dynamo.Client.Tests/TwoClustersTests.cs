using Dynamo.Testing;
using Microsoft.Extensions.Logging;

namespace Dynamo.Client.Tests;

/// <summary>A client whose contacts are nodes of two clusters with one name.</summary>
[Trait("Level", "Gate")]
public sealed class TwoClustersTests : IAsyncLifetime
{
    private static readonly byte[] Value = [1];
    private TestCluster[] _clusters = [];

    private DynamoClientOptions Options => _clusters[0].ClientOptions with
    {
        Contacts = [.. _clusters.SelectMany(cluster => cluster.ClientOptions.Contacts)],
        AttemptTimeout = TimeSpan.FromMilliseconds(500),
        RefreshInterval = TimeSpan.FromMilliseconds(100),
    };

    public async Task InitializeAsync() => _clusters = await Task.WhenAll(TestCluster.StartAsync(1), TestCluster.StartAsync(1));

    public Task DisposeAsync() => Task.WhenAll(_clusters.Select(cluster => cluster.DisposeAsync().AsTask()));

    [Fact]
    public async Task Its_start_fails_and_names_both()
    {
        var refusal = await Assert.ThrowsAsync<DynamoBadRequestException>(() => DynamoClient.ConnectAsync(Options));
        Assert.All(Options.Contacts, contact => Assert.Contains($"at {contact}", refusal.Message, StringComparison.Ordinal));
    }

    [Fact]
    public async Task It_stays_with_its_own_through_an_outage_and_then_names_the_one_that_started_later()
    {
        var (home, other) = (_clusters[0], _clusters[1]);
        await other.CrashAsync(other.Nodes[0]);
        using var lines = new SchemaTests.Lines("Dynamo.Client");
        using var loggers = LoggerFactory.Create(log => log.AddProvider(lines).SetMinimumLevel(LogLevel.Error));
        await using var dynamo = await DynamoClient.ConnectAsync(Options with { Loggers = loggers });
        await other.RestartAsync(other.Nodes[0]);

        await home.CrashAsync(home.Nodes[0]);
        await Assert.ThrowsAsync<DynamoUnavailableException>(
            () => dynamo.PutAsync("order", Value, DynamoContext.None, new(Timeout: 6 * Options.AttemptTimeout)));

        await home.RestartAsync(home.Nodes[0]);
        await dynamo.OverwriteAsync("order", Value);
        Assert.True((await (await home.ConnectAsync()).GetAsync("order")).IsFound);
        var error = await Task.Run(lines.Take);
        Assert.All(Options.Contacts, contact => Assert.Contains($"at {contact}", error, StringComparison.Ordinal));
    }

    [Fact]
    public async Task It_follows_a_cluster_that_is_rebuilt_at_its_contacts()
    {
        var lost = _clusters[0];
        await using var dynamo = await DynamoClient.ConnectAsync(Options with { Contacts = lost.ClientOptions.Contacts });
        await dynamo.OverwriteAsync("order", Value);

        await lost.CrashAsync(lost.Nodes[0]);
        await lost.RestartAsync(lost.Nodes[0], withData: false);

        Assert.False((await dynamo.GetAsync("order")).IsFound);
    }
}
