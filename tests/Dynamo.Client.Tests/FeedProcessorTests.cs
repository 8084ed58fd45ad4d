using System.Diagnostics.Metrics;
using System.Reflection;
using System.Threading.Channels;
using Dynamo.Client.Leases;
using Dynamo.Client.Processors;
using Dynamo.Client.Schema;
using Dynamo.Client.Timing;
using Dynamo.Client.Typed;
using Dynamo.Cluster.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Dynamo.Client.Tests;

/// <summary>The registration of a feed processor. The simulation has its takeovers and expired cursors.</summary>
public sealed class FeedProcessorTests(OneNode node) : IClassFixture<OneNode>
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    private readonly Channel<string> _calls = Channel.CreateUnbounded<string>();

    [Fact]
    public async Task It_retries_a_failing_handler_says_so_and_resumes_at_its_cursor_after_a_restart()
    {
        // The mended key is read once the lease has been released.
        var options = new FeedProcessorOptions { LeaseTtl = TimeSpan.FromSeconds(5) };
        await using var services = Services().AddDynamoFeedProcessor<string, Handler>("copy", "notes", options).BuildServiceProvider();
        Assert.Empty(await services.SetUpDynamoBucketsAsync());
        var notes = services.GetRequiredService<DynamoBucket<string>>();
        await notes.OverwriteAsync("a", "poison");
        var processor = services.GetServices<IHostedService>().Last();
        await processor.StartAsync(default);

        Assert.Equal("start over", await NextAsync());
        await HealthAsync(services, HealthStatus.Degraded, "has failed, and retries: poison");
        await notes.OverwriteAsync("a", "1");
        while (await NextAsync() is var call and not "a = 1") Assert.Equal("start over", call);
        await HealthAsync(services, HealthStatus.Healthy, "runs in this instance");
        Assert.InRange(Lag(), 0, Limit.TotalSeconds);

        await processor.StopAsync(default);
        await notes.OverwriteAsync("b", "2");
        await processor.StartAsync(default);
        while (await NextAsync() is var call and not "b = 2") Assert.Equal("a = 1", call);
        await processor.StopAsync(default);
    }

    [Fact]
    public async Task A_cursor_with_a_sibling_from_another_cluster_starts_over()
    {
        var client = DispatchProxy.Create<IDynamoClient, LossyClient>();
        var faults = (LossyClient)client;
        faults.Inner = node.Client;
        await node.Admin.SetLinearizableAsync(node.Address, "feed-processors", isLinearizable: true, Limit);
        await node.Admin.SetFeedAsync(node.Address, "joined", TimeSpan.FromHours(1), Limit);
        var source = client.Bucket("joined", DynamoCodec.Text);
        await source.OverwriteAsync("a", "1");
        using var health = new ProcessorHealth(ClientClock.Real, "joined", "copy");
        using var stop = new CancellationTokenSource();
        var processor = new FeedProcessor<string>(source, "copy", new Handler(_calls.Writer), new(), health, NullLogger.Instance);
        var running = processor.RunAsync(stop.Token);
        await Waiting.UntilAsync(async () => (await health.CheckHealthAsync(new())).Status == HealthStatus.Healthy, Limit);
        Assert.Equal("start over", await NextAsync());

        faults.Siblings[new("joined/copy", "feed-processors") { Sort = "cursor" }] =
            """{"fence":7,"cursor":"now","caughtUp":"2027-01-01T00:00:00Z"}""";
        await source.OverwriteAsync("a", "2");

        while (await NextAsync() is var call and not "start over") Assert.StartsWith("a = ", call, StringComparison.Ordinal);
        Assert.Equal("a = 2", await NextAsync());
        await stop.CancelAsync();
        await running.WaitAsync(Limit);
    }

    [Fact]
    public async Task A_name_that_is_taken_and_a_bucket_that_is_not_declared_are_refused()
    {
        var services = Services().AddDynamoFeedProcessor<string, Handler>("typo", "ntoes");
        await using var provider = services.BuildServiceProvider();

        Assert.Throws<ArgumentException>(() => services.AddDynamoFeedProcessor<string, Handler>("typo", "notes"));
        var error = Assert.Throws<InvalidOperationException>(provider.GetServices<IHostedService>);
        Assert.Contains("needs the bucket ntoes", error.Message, StringComparison.Ordinal);
    }

    private static double Lag()
    {
        var lag = double.NaN;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "dynamo.client.feed.lag") listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, value, _, _) => lag = value);
        listener.Start();
        listener.RecordObservableInstruments();
        return lag;
    }

    private static Task HealthAsync(IServiceProvider services, HealthStatus status, string description) => Waiting.UntilAsync(
        async () =>
        {
            var entry = (await services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["dynamo-feed-copy"];
            return entry.Status == status && entry.Description!.EndsWith(description, StringComparison.Ordinal);
        },
        Limit);

    private Task<string> NextAsync() => _calls.Reader.ReadAsync().AsTask().WaitAsync(Limit);

    private IServiceCollection Services() => new ServiceCollection().AddLogging().AddSingleton(_calls.Writer)
        .AddDynamoClient(node.Cluster.ClientOptions)
        .AddDynamoBucket("notes", DynamoCodec.Text, new() { Feed = TimeSpan.FromHours(1) });

    private sealed class Handler(ChannelWriter<string> calls) : IFeedHandler<string>
    {
        public async Task HandleAsync(IReadOnlyList<VersionedChange<string>> changes, DynamoLease lease, CancellationToken cancellation)
        {
            foreach (var change in changes)
            {
                if (change.Value == "poison") throw new FormatException("poison");
                await calls.WriteAsync($"{change.Key} = {change.Value}", cancellation);
            }
        }

        public Task StartOverAsync(DynamoLease lease, CancellationToken cancellation) =>
            calls.WriteAsync("start over", cancellation).AsTask();
    }
}
