using Dynamo.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Dynamo.Http.Tests;

public sealed class ShutdownDelayTests
{
    [Fact]
    public async Task During_the_delay_a_node_is_not_ready_serves_and_closes_its_connections()
    {
        var node = new HttpNode("dynamo { http.shutdown-delay = 5m, request.timeout = 10s }");
        await node.InitializeAsync();
        Assert.NotEqual(true, (await node.PutAsync("/buckets/default/keys/a", "1")).Message.Headers.ConnectionClose);
        var stop = node.StopAsync();

        // The root actor gets the news of the delay before this request.
        HttpNode.AssertProblem(await node.GetAsync("/health/ready"), 503, "is drained");
        await node.PostAsync("/admin/drain", """{"on":false}""");

        Answered[] responses =
        [
            await node.PutAsync("/buckets/default/keys/b", "2"), await node.GetAsync("/buckets/default/keys/a"),
            await node.GetAsync("/buckets/default/keys/none"), await node.GetAsync("/health/live"),
            await node.GetAsync("/health/ready"),
        ];
        Assert.Equal([200, 200, 404, 200, 503], responses.Select(response => response.Status));
        Assert.All(responses, response => Assert.True(response.Message.Headers.ConnectionClose));
        Assert.False(stop.IsCompleted);
        await node.Running.Hurry.CancelAsync();
        await stop;
        await node.DisposeAsync();
    }

    [Fact]
    public async Task A_node_without_HTTP_has_no_delay()
    {
        var config = Config("5m");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.Configure<HostOptions>(host => host.ShutdownTimeout = Timeout.InfiniteTimeSpan).AddDynamoNode(config);
        using var host = builder.Build();
        await host.StartAsync();

        await host.StopAsync().WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Null(host.Services.GetRequiredService<RunningNode>().Failed);
    }

    // The rest of a stop may take 9.6 s.
    [Theory]
    [InlineData("5s", 30_000, 5000)]
    [InlineData("60s", 30_000, 20_400)]
    [InlineData("5s", 5000, 0)]
    [InlineData("60s", -1, 60_000)]
    public void The_delay_leaves_the_rest_of_the_stop_its_time(string delay, int shutdownTimeoutMs, int expectedMs) => Assert.Equal(
        TimeSpan.FromMilliseconds(expectedMs),
        ShutdownDelay.Within(TimeSpan.FromMilliseconds(shutdownTimeoutMs), Config(delay).Settings));

    private static NodeConfig Config(string delay) => NodeConfig.Parse($$"""
        dynamo { node.name = n1, storage.engine = memory, http.shutdown-delay = {{delay}} }
        akka { loglevel = OFF, stdout-loglevel = OFF, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
        """);
}
