namespace Dynamo.Cluster.Tests;

public sealed class ConfigCheckTests
{
    [Fact]
    public async Task A_check_warns_of_a_volume_that_require_store_would_miss()
    {
        using var host = new Cli { Program = Programs.Host };
        string[] config =
        [
            "dynamo { node.name = n1, storage { require-store = on, data-dir = unmounted } }",
            "akka.remote.dot-netty.tcp.hostname = localhost",
        ];

        var outcome = await host.RunOnAsync(config, "--config", "-", "--check");

        Assert.Equal(0, outcome.Status);
        Assert.Matches("warning: the folder .*unmounted holds no store", outcome.Errors);
    }
}
