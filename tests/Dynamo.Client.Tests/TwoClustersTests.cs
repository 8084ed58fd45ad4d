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
    public async Task It_names_both_in_an_error_and_stays_with_the_first_through_an_outage()
    {
        using var lines = new SchemaTests.Lines("Dynamo.Client");
        using var loggers = LoggerFactory.Create(log => log.AddProvider(lines).SetMinimumLevel(LogLevel.Error));
        await using var dynamo = await DynamoClient.ConnectAsync(Options with { Loggers = loggers });
        var error = await Task.Run(lines.Take);
        Assert.All(Options.Contacts, contact => Assert.Contains($"at {contact}", error, StringComparison.Ordinal));

        var followed = dynamo.KnownDirectory!.State.Present.Single().Address;
        var home = _clusters.Single(cluster => followed == cluster.AddressOf(cluster.Nodes[0]));
        await home.CrashAsync(home.Nodes[0]);
        await Assert.ThrowsAsync<DynamoUnavailableException>(
            () => dynamo.PutAsync("order", Value, DynamoContext.None, new(Timeout: 6 * Options.AttemptTimeout)));

        await home.RestartAsync(home.Nodes[0]);
        await dynamo.OverwriteAsync("order", Value);
        Assert.True((await (await home.ConnectAsync()).GetAsync("order")).IsFound);
    }

    [Fact]
    public async Task It_follows_a_cluster_that_starts_after_its_own_has_ended()
    {
        var (lost, rebuilt) = (_clusters[0], _clusters[1]);
        await rebuilt.CrashAsync(rebuilt.Nodes[0]);
        await using var dynamo = await DynamoClient.ConnectAsync(Options);
        await dynamo.OverwriteAsync("order", Value);

        await lost.CrashAsync(lost.Nodes[0]);
        await rebuilt.RestartAsync(rebuilt.Nodes[0], withData: false);

        Assert.False((await dynamo.GetAsync("order")).IsFound);
    }
}
