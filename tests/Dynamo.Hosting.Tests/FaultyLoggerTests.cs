using System.Collections.Concurrent;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Dynamo.Hosting.Tests;

/// <summary>A node in an application whose logger throws or blocks.</summary>
[Trait("Level", "Gate")]
public sealed class FaultyLoggerTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    [Fact]
    public Task A_logger_that_throws_does_not_end_the_node() => RunNodeAsync(_ => throw new IOException("the log is broken"));

    [Fact]
    public async Task A_logger_that_blocks_holds_up_neither_requests_nor_the_stop()
    {
        using var output = new ManualResetEventSlim();
        try
        {
            await RunNodeAsync(_ => output.Wait()).WaitAsync(Limit);
        }
        finally
        {
            output.Set();
        }
    }

    [Fact]
    public async Task A_logger_gets_the_named_values_of_an_event()
    {
        var states = new ConcurrentQueue<object?>();

        await RunNodeAsync(states.Enqueue);

        var values = states.OfType<IEnumerable<KeyValuePair<string, object?>>>().SelectMany(state => state);
        Assert.Contains(KeyValuePair.Create("Engine", (object?)"memory"), values);
    }

    private static async Task RunNodeAsync(Action<object?> log)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        // The generic host's own lines are not the node's.
        builder.Logging.AddProvider(new Logger(log)).AddFilter("Microsoft", LogLevel.None);
        builder.Services.AddDynamoNode(NodeConfig.Parse("""
            dynamo { node.name = n1, storage.engine = memory, bucket { n = 1, r = 1, w = 1 } }
            akka.remote.dot-netty.tcp.port = 0
            a-setting-that-is-warned-of = on
            """));
        using var host = builder.Build();
        await Task.Run(() => host.StartAsync());
        var node = host.Services.GetRequiredService<RunningNode>();
        await using var dynamo = await DynamoClient.ConnectAsync(
            new DynamoClientOptions { Contacts = [node.Address!.Value], Timeout = Limit });
        await using var admin = DynamoAdmin.Open();

        // Both leave an audit line.
        await admin.DrainAsync(node.Address.Value, isOn: true, Limit);
        await admin.DrainAsync(node.Address.Value, isOn: false, Limit);
        await dynamo.PutAsync("cart", "apple"u8.ToArray(), DynamoContext.None);

        Assert.True((await dynamo.GetAsync("cart")).IsFound);
        await host.StopAsync();
        Assert.Null(node.Failed);
    }

    private sealed class Logger(Action<object?> log) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            log(state);

        public void Dispose()
        {
        }
    }
}
