using Dynamo.Core.Ring;

namespace Dynamo.Cluster.Tests;

public sealed class ReusedNameTests
{
    [Theory]
    [InlineData(NodeId.MaxLength - 5, 0, "")]
    [InlineData(NodeId.MaxLength - 4, 2, "dynamo-host: standard input: dynamo.node.name has 60 characters, "
        + "but --reuse-name allows 59, to leave room for a suffix")]
    public async Task The_name_must_leave_room_for_its_generation(int length, int status, string error)
    {
        using var host = new Cli { Program = Programs.Host };
        string[] config =
            [$"dynamo.node.name = {new string('n', length)}", "akka.remote.dot-netty.tcp.hostname = localhost"];

        var outcome = await host.RunOnAsync(config, "--config", "-", "--reuse-name", "--check");

        Assert.Equal((status, error), (outcome.Status, outcome.Errors.Trim()));
    }
}
