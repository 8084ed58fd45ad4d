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

    [LinuxFact]
    public async Task The_reason_for_an_exit_goes_to_standard_error_if_the_log_is_full()
    {
        _node.LinkLogTo("/dev/full");

        var outcome = await _node.RunAsync("dynamo.bucket.w = many");

        Assert.Equal(2, outcome.Status);
        Assert.Matches("^dynamo-host: .*dynamo.bucket.w = .*\n$", outcome.Errors);
    }

    [LinuxFact]
    public async Task The_reason_for_an_exit_goes_to_standard_error_while_the_output_is_stalled()
    {
        using var shell = new Cli();
        await _node.StartAsync();

        // The second node on the store has a warning to log, into a pipe that is full.
        var outcome = await shell.PasteAsync($"""
            mkfifo output && exec 3<>output
            dd if=/dev/zero of=output bs=4096 oflag=nonblock 2>/dev/null || true
            echo 'unknown = 1' | cat '{_node.At("node.conf")}' - >second.conf
            '{Programs.Host}' --config second.conf >&3
            """);

        Assert.Equal(1, outcome.Status);
        Assert.Matches("^dynamo-host: .*lock.*\n$", outcome.Errors);
    }

    private async Task AssertServesAsync()
    {
        await using var dynamo = await _node.ConnectAsync();
        await dynamo.PutAsync("cart", "apple"u8.ToArray(), DynamoContext.None);
        Assert.True((await dynamo.GetAsync("cart")).IsFound);
    }
}
