using System.Text.RegularExpressions;
using Dynamo.Client;
using Dynamo.Core.Membership;
using Dynamo.Tests.Support;
using Xunit.Abstractions;

namespace Dynamo.Cluster.Tests;

/// <summary>
/// The rolling restart of docs/operate/upgrades.md, behind the HAProxy of ops/README.md. With a fourth node, a fallback takes
/// the writes that a stopping node refuses, and one slow disk stores them late. All timeouts are the defaults, so no other
/// test runs beside it. DYNAMO_RESTART_RATE sets the requests a second, and DYNAMO_RESTART_FROM the folder of the programs
/// that the cluster starts on, which makes the first round an upgrade.
/// </summary>
[Collection(nameof(Alone))]
public sealed partial class RollingRestartTests(ITestOutputHelper output) : IDisposable
{
    private const int Nodes = 4, Rounds = 3, IdleClients = 12;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(40);
    private readonly Cli _dynamo = new();
    private readonly int _port = Cli.FreePorts(Nodes);
    private readonly int _balancerPort = Cli.FreePorts(1);
    private readonly string _page = File.ReadAllText(Path.Combine(TutorialTests.RootOf(), "docs", "operate", "upgrades.md"));
    private readonly string _opsPage = File.ReadAllText(Path.Combine(TutorialTests.RootOf(), "ops", "README.md"));

    public void Dispose() => _dynamo.Dispose();

    [HAProxyFact]
    public async Task Three_rolling_restarts_fail_no_request_and_hide_no_put()
    {
        var disk = await SlowDisk.InAsync(_dynamo.Folder, Path.Combine(_dynamo.Folder, ".dynamo", "data", "n3"));
        _dynamo.Variables = disk.Variables;
        await StartClusterAsync();
        disk.Delay(SlowSync);
        using var balancer = _dynamo.Start(["-db", "-q", "-f", WriteBalancerConfig()], HAProxyFactAttribute.Program);
        var options = new DynamoClientOptions { Contacts = [.. Enumerable.Range(_port, Nodes).Select(p => new NodeAddress("127.0.0.1", p))] };
        var clients = new List<DynamoClient>();
        try
        {
            while (clients.Count <= IdleClients) clients.Add(await Cli.ConnectAsync(options));
            var rate = int.Parse(Environment.GetEnvironmentVariable("DYNAMO_RESTART_RATE") ?? "300");
            await using var load = new RestartLoad(clients[0], clients[1..], _balancerPort, rate);
            await load.GoesOnAsync(Limit);

            var stops = new List<(double Start, double End)>();
            for (var stop = 0; stop < Rounds * Nodes; stop++) stops.Add(await RestartAsync(stop % Nodes, load));
            await load.GoesOnAsync(Limit);

            var faults = await load.FinishAsync(stops);
            output.WriteLine($"{load.Requests} requests in {load.Now:0} s, {faults.Length} faults");
            Assert.True(faults.Length == 0, string.Join('\n', faults.Take(50)));
        }
        finally
        {
            balancer.Kill();
            foreach (var client in clients) await client.DisposeAsync();
        }
    }

    private async Task StartClusterAsync()
    {
        if (Environment.GetEnvironmentVariable("DYNAMO_RESTART_FROM") is { } old) _dynamo.Program = Path.Combine(old, "dynamo");
        await DoneAsync("up", "--nodes", $"{Nodes}", "--detach", "--port", $"{_port}");
        await DoneAsync("admin", "bucket", "registers", "--linearizable", "on", "--timeout", "30s");
        if (_dynamo.Program == Programs.Cli)
        {
            await DoneAsync("down");
            for (var node = 0; node < Nodes; node++) await AddDelayAsync(node);
            await DoneAsync("up", "--detach");
        }
        _dynamo.Program = Programs.Cli;
    }

    /// <returns>The times of the signal and of the end of the process.</returns>
    private async Task<(double Start, double End)> RestartAsync(int node, RestartLoad load)
    {
        await AddDelayAsync(node);
        await DoneAsync("admin", "can-stop", $"n{node + 1}", "--wait", "1m", "--lease", "10m", "--timeout", "30s");
        var process = _dynamo.Processes()[node];
        var start = load.Now;
        Cli.Signal(process, "TERM");
        await Waiting.UntilAsync(() => Task.FromResult(!IsRunning(process)), Limit);
        var end = load.Now;
        output.WriteLine($"n{node + 1} gets SIGTERM at {start:0.0} s, and ends at {end:0.0} s");
        await DoneAsync("up", "--detach");
        return (start, end);
    }

    // Nobody may have reaped the process yet.
    private static bool IsRunning(int process)
    {
        try
        {
            return !File.ReadAllText($"/proc/{process}/stat").Contains(") Z ", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }

    private Task AddDelayAsync(int node) => File.AppendAllTextAsync(
        Path.Combine(_dynamo.Folder, ".dynamo", $"n{node + 1}.conf"),
        "\n" + TutorialTests.Blocks(_page, "hocon").Single(block => block.Contains("shutdown-delay", StringComparison.Ordinal)));

    private string WriteBalancerConfig()
    {
        var config = $"{TutorialTests.Blocks(_opsPage, "haproxy").Single().TrimEnd()}\n  server n4 n4.example.org:8100\n"
            .Replace("bind :8100", $"bind 127.0.0.1:{_balancerPort}", StringComparison.Ordinal);
        config = Server().Replace(config, server => $"127.0.0.1:{_port + 1000 + int.Parse(server.Groups[1].Value) - 1}");
        var file = Path.Combine(_dynamo.Folder, "haproxy.cfg");
        File.WriteAllText(file, config);
        return file;
    }

    private async Task DoneAsync(params string[] arguments)
    {
        var outcome = await _dynamo.RunAsync(arguments);
        Assert.True(outcome.Status == 0, $"dynamo {string.Join(' ', arguments)}: {outcome.Status}, {outcome.Errors}");
    }

    [GeneratedRegex(@"n(\d)\.example\.org:8100")]
    private static partial Regex Server();
}

public sealed class HAProxyFactAttribute : FactAttribute
{
    public HAProxyFactAttribute() => Skip ??= Program is null ? "haproxy is not installed" : SlowDisk.WhyNot;

    public static string? Program => Installed.Find("haproxy");
}
