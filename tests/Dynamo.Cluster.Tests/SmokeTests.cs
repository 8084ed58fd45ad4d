namespace Dynamo.Cluster.Tests;

/// <summary>The one process test that runs among the quick tests, and on every platform.</summary>
[Trait("Level", "Quick")]
public sealed class SmokeTests
{
    [Xunit.Fact]
    public async Task A_node_keeps_a_value_and_stops_cleanly()
    {
        using var dynamo = new Cli();
        Assert.Equal(0, (await dynamo.RunAsync("up", "--detach", "--nodes", "1", "--port", $"{Cli.FreePorts(1)}")).Status);
        Assert.Equal(0, (await dynamo.RunAsync("put", "cart", "Zoë 東京", "--timeout", "1m")).Status);
        Assert.Equal("Zoë 東京", (await dynamo.RunAsync("get", "cart", "--timeout", "1m")).Output.Trim());
        Assert.Equal("n1 is ready", (await dynamo.RunAsync("admin", "ready", "--timeout", "1m")).Output.Trim());
        Assert.Equal(0, (await dynamo.RunAsync("admin", "bucket", "default", "--feed", "1h", "--timeout", "1m")).Status);
        Assert.Equal(0, await dynamo.HeadAsync(1, "watch", "--timeout", "1m"));
        Assert.Equal(0, (await dynamo.RunAsync("down")).Status);
        Assert.Contains("node n1 has stopped", await File.ReadAllLinesAsync(Path.Combine(dynamo.Folder, ".dynamo", "n1.log")));
    }
}
