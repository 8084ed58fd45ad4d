using System.Collections.Concurrent;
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
