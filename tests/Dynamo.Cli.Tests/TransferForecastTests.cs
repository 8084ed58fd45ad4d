using Dynamo.Cli.Commands.Admin;
using Dynamo.Client.Admin;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Tests;

public sealed class TransferForecastTests
{
    [Theory]
    [InlineData(90, 5, 18)]
    [InlineData(10, 9, 18)]
    [InlineData(90, 10, null)]
    [InlineData(0, 0, null)]
    public void The_slowest_node_decides_and_a_stalled_one_gives_no_estimate(int first, int second, int? seconds)
    {
        var forecast = new TransferForecast();
        Assert.Null(forecast.Add([Left("a", 100), Left("b", 10)], TimeSpan.Zero));
        Assert.True(forecast.NeedsSample);
        Assert.Equal(seconds, forecast.Add([Left("a", first), Left("b", second)], TimeSpan.FromSeconds(2))?.TotalSeconds);
    }

    private static NodeTransfers Left(string node, int partitions) => new(
        new NodeId(node), [.. Enumerable.Repeat(new PartitionTransfer(0, null, null, 0, 0, 0, 0, default, ""), partitions)], []);
}
