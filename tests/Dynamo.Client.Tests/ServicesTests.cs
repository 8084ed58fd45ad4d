using System.Collections.Concurrent;
using Dynamo.Client.Sessions;
using Dynamo.Client.Typed;
using Dynamo.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Dynamo.Client.Tests;

/// <summary>The client among a program's services.</summary>
public sealed class ServicesTests(Peers peers) : ClientTest(peers)
{
    [Fact]
    public async Task It_logs_to_the_program_and_its_health_is_that_of_a_get()
    {
        using var log = new Lines();
        var services = new ServiceCollection();
        services.AddLogging(logging => logging.AddProvider(log)).AddDynamoClient(OptionsOfContact() with { Timeout = TimeSpan.FromSeconds(1) });
        services.AddHealthChecks().AddDynamo();
        await using var provider = services.BuildServiceProvider();
        var health = provider.GetRequiredService<HealthCheckService>();

        AwaitCondition(() => health.CheckHealthAsync().GetAwaiter().GetResult().Status == HealthStatus.Healthy, Given.Long, Given.Often);
        AwaitCondition(() => log.Text.Contains("Dynamo.Client: Connected to a cluster of 3 members, ring epoch 1"), Given.Long, Given.Often);

        foreach (var (node, probe) in Coordinators) Play(node, Protocol.NodePaths.Coordinator, probe);
        var report = await health.CheckHealthAsync();
        Assert.Equal(HealthStatus.Unhealthy, report.Status);
        Assert.StartsWith("no answer from", report.Entries["dynamo"].Description, StringComparison.Ordinal);
        AwaitCondition(() => log.Text.Any(line => line.EndsWith("is unavailable: requests go to other nodes", StringComparison.Ordinal)), Given.Long, Given.Often);
    }

    [Fact]
    public async Task Keyed_clients_are_separate_and_are_disposed_synchronously()
    {
        var options = OptionsOfContact();
        var services = new ServiceCollection().AddLogging()
            .AddKeyedDynamoClient("a", options).AddKeyedDynamoClient("b", $"{options.Contacts[0]},Timeout=7s");
        services.AddHealthChecks().AddKeyedDynamo("a");
        var provider = services.BuildServiceProvider();
        var a = provider.GetRequiredKeyedService<IDynamoClient>("a");
        Assert.Same(a, provider.GetRequiredKeyedService<DynamoClient>("a"));
        Assert.Equal(7, provider.GetRequiredKeyedService<DynamoClient>("b").Timeout.TotalSeconds);
        var report = await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(HealthStatus.Healthy, report.Entries["dynamo-a"].Status);
        provider.Dispose();
        await Assert.ThrowsAsync<ObjectDisposedException>(() => a.GetAsync("k"));
    }

    [Fact]
    public async Task Calls_complete_while_their_synchronization_context_is_blocked()
    {
        var options = OptionsOfContact();
        using var client = await OnBlockedContext(() => DynamoClient.ConnectAsync(options));
        IDynamoClient dynamo = client;
        Assert.True((await OnBlockedContext(() => dynamo.Bucket("b", DynamoCodec.Text).TryGetAsync("k"))).IsDone);
        Assert.True((await OnBlockedContext(() => dynamo.Session().GetAsync("k"))).IsFound);
    }

    private static Task<T> OnBlockedContext<T>(Func<Task<T>> call) => Task.Run(() =>
    {
        SynchronizationContext.SetSynchronizationContext(new Blocked());
        return call();
    }).WaitAsync(Given.Long);

    private sealed class Blocked : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state)
        {
        }
    }

    private sealed class Lines : ILoggerProvider, ILogger
    {
        public ConcurrentQueue<string> Text { get; } = [];

        public ILogger CreateLogger(string categoryName) => categoryName == "Dynamo.Client" ? this : Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Text.Enqueue($"Dynamo.Client: {formatter(state, exception)}");

        public void Dispose()
        {
        }
    }
}
