namespace Dynamo.Cluster.Tests;

[Collection(Crowd.Nodes)]
public sealed class StopTests : IDisposable
{
    private readonly HostProcess _node = new();

    public void Dispose() => _node.Dispose();

    [Fact]
    public async Task A_second_signal_ends_only_the_delay()
    {
        await _node.StartAsync("dynamo.http.shutdown-delay = 5m");
        await using var dynamo = await _node.ConnectAsync();
        Cli.Signal(_node.ProcessId, "TERM");
        await _node.AwaitLineAsync("serves for 300 s");
        await dynamo.OverwriteAsync("cart", "apple"u8.ToArray());

        Cli.Signal(_node.ProcessId, "TERM");

        var outcome = await _node.EndAsync();
        Assert.Equal(0, outcome.Status);
        Assert.Matches("(?s)drain: done.*node n1 has stopped", outcome.Output);
    }

    [SlowDiskFact]
    public async Task A_node_whose_disk_hangs_says_what_its_stop_waits_for()
    {
        var disk = await SlowDisk.InAsync(_node.At(""), _node.DataDir);
        _node.Variables = disk.Variables;
        await _node.StartAsync();
        await using var dynamo = await _node.ConnectAsync();
        await dynamo.OverwriteAsync("cart", "apple"u8.ToArray());
        disk.Delay(TimeSpan.FromHours(1));
        Assert.False((await dynamo.TryOverwriteAsync("cart", "pear"u8.ToArray(), new(Timeout: TimeSpan.FromSeconds(1)))).IsDone);

        Cli.Signal(_node.ProcessId, "TERM");

        await _node.AwaitLineAsync("node n1 waits for its disk before it stops");
        disk.Delay(TimeSpan.Zero);
        Assert.Equal(0, (await _node.EndAsync()).Status);
    }

    // Akka.Remote would dial the address of such a client, and wait for it.
    [Fact]
    public async Task A_node_on_the_stock_transport_tells_no_client_that_has_gone()
    {
        var stock = Path.Combine(TutorialTests.RootOf(), "hocon", "stock-akka.conf");
        await _node.StartAsync($"""
            include "{stock}"
            akka.loglevel = DEBUG
            akka.remote.log-sent-messages = on
            akka.remote.log-remote-lifecycle-events = on
            """);
        await using var staying = await _node.ConnectAsync();
        await using (var leaving = await _node.ConnectAsync()) await leaving.OverwriteAsync("cart", "apple"u8.ToArray());
        await _node.AwaitLineAsync("Disassociated [");

        Cli.Signal(_node.ProcessId, "TERM");

        var outcome = await _node.EndAsync();
        var stop = outcome.Output[outcome.Output.IndexOf("drain: done", StringComparison.Ordinal)..].Split('\n');
        var told = stop.Where(line => line.Contains("DirectoryUnchanged", StringComparison.Ordinal))
            .Select(line => line.Split('[', ']').First(part => part.Contains("dynamo-client", StringComparison.Ordinal)));
        Assert.Equal(0, outcome.Status);
        Assert.Single(told.Distinct());
    }
}
