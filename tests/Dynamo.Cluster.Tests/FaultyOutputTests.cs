using Dynamo.Client;
using Dynamo.Cluster.Tests.Faults;
using Dynamo.Tests.Support;

namespace Dynamo.Cluster.Tests;

[Collection(Crowd.Nodes)]
public sealed class FaultyOutputTests : IDisposable
{
    private readonly HostProcess _node = new();
    private readonly int _httpPort = Cli.FreePorts(1);

    public void Dispose() => _node.Dispose();

    [LinuxFact]
    public async Task A_node_whose_output_is_not_read_serves_and_stops()
    {
        await _node.StartAsync($"dynamo.http.port = {_httpPort}");
        var mend = await OutputFaults.StopReadingAsync(_node, _httpPort);

        await AssertServesAsync();
        Cli.Signal(_node.ProcessId, "TERM");
        await _node.Process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(0, _node.Process.ExitCode);
        await mend();
    }

    [LinuxFact]
    public async Task A_node_whose_log_disk_is_full_serves_and_counts_the_lost_lines()
    {
        _node.LinkLogTo(HostProcess.StandardOutput);
        await _node.StartAsync($"dynamo.http.port = {_httpPort}");
        var mend = await OutputFaults.FillLogDiskAsync(_node, _httpPort);

        await AssertServesAsync();
        await mend();

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var metrics = await http.GetStringAsync($"http://127.0.0.1:{_httpPort}/metrics");
        Assert.Matches("""dynamo_log_dropped_total\{[^}]*kind="audit"[^}]*\} [1-9]""", metrics);
    }

    private async Task AssertServesAsync()
    {
        await using var dynamo = await _node.ConnectAsync();
        await dynamo.PutAsync("cart", "apple"u8.ToArray(), DynamoContext.None);
        Assert.True((await dynamo.GetAsync("cart")).IsFound);
    }
}
