using Dynamo.Client;
using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;
using Dynamo.Testing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Dynamo.Actors.Tests.Indexes;

public sealed class IndexKeeperTests
{
    [Fact]
    public async Task The_nodes_of_a_test_cluster_keep_an_index_and_health_checks_tell_its_state()
    {
        await using var cluster = await TestCluster.StartAsync();
        var client = await cluster.ConnectAsync();
        var people =
            client.Bucket("people", DynamoCodec.Document<Person>(), ConflictResolver.LastWriter((Person one) => one.Year));
        var checks = new ServiceCollection().AddLogging().AddSingleton(client).AddSingleton(people)
            .AddDynamoIndex<Person>("unbuilt", one => [one.City])
            .AddHealthChecks().AddDynamoDeclaredIndex("people", "city").AddDynamoIndex<Person>("unbuilt");
        await using var services = checks.Services.BuildServiceProvider();
        await people.PutAsync("ada", new("Rome", 1), DynamoContext.None);
        await people.PutAsync("ada", new("Oslo", 2), DynamoContext.None);

        await cluster.DeclareIndexAsync("people", "city", new("city"));

        var index = people.DeclaredIndex("city");
        Assert.Equal("ada", (await index.FindAsync(new("Oslo") { Timeout = TimeSpan.FromMinutes(1) }).SingleAsync()).Key);
        Assert.Empty((await index.FindPageAsync("Rome")).Matches);
        var health = (await services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries;
        Assert.Equal(HealthStatus.Healthy, health["dynamo-index-people-city"].Status);
        Assert.Equal(HealthStatus.Unhealthy, health["dynamo-index-Person-unbuilt"].Status);
    }

    private sealed record Person(string City, int Year);
}
