using System.Diagnostics;
using System.Globalization;
using Dynamo.Bench.Large;
using Dynamo.Bench.Processes;
using Dynamo.Bench.Product;
using Dynamo.Bench.Rivals;

namespace Dynamo.Bench.Tail;

/// <summary>Durable nodes of a build of the product, with default settings.</summary>
internal sealed class ProductCluster(Build build, string folder, int nodes, CancellationToken cancellation)
    : TailCluster(folder, nodes, cancellation)
{
    private const int FirstHttpPort = FirstPort + 100;
    private const int MemoryMiB = 1024;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(3) };
    private double _keys;
    private double? _usualShare;

    public override bool NeedsWarmUp => true;

    public override string[] Client => ["dynamo", build.Path, .. Addresses];

    private IEnumerable<string> Addresses => Enumerable.Range(FirstPort, Nodes).Select(port => $"127.0.0.1:{port}");

    private HostCommands Commands =>
        new(build.Path, "tail", MemoryMiB, [.. Enumerable.Range(0, Nodes).Select(n => new HostPorts(FirstPort + n, FirstHttpPort + n))]);

    public override async Task WipeAsync()
    {
        _keys = await MetricAsync(0, "dynamo_store_keys");
        await base.WipeAsync();
    }

    // Clients and the node itself remember a fault for a while, which would hide the next one.
    public override Task RecoverAsync(string role) => UntilAsync("the victim's return", async () =>
    {
        var before = await CoordinatedAsync();
        await Task.Delay(TimeSpan.FromSeconds(1), Cancellation);
        double[] counts = [.. (await CoordinatedAsync()).Zip(before, (now, then) => now - then)];
        // The rarer of gets and puts, as a share of an even split. Routing is not even, so the first call sets the norm.
        var share = Enumerable.Range(0, 2).Min(kind => counts[kind] / counts.Where((_, i) => i % 2 == kind).Average());
        if (!double.IsNaN(share)) _usualShare ??= Math.Min(share, 1);
        return share >= 0.6 * _usualShare;
    });

    public override Task CompactAsync() => CommandAsync("admin", "compact");

    public override Task BackUpAsync() => CommandAsync("admin", "backup", Path.Combine(Folder, "backup"));

    public Task ExportAsync() => CommandAsync("export", Path.Combine(Folder, "export.jsonl"));

    public Task ImportAsync()
    {
        var file = BulkRow.WriteCsv(Folder, new DataSet(Keys: 0, ValueBytes: 0) { Records = 100_000, RecordBytes = 200 });
        return CommandAsync("import", file, "--key", "k", "--value", "v", "--bucket", "imported");
    }

    public override void Dispose()
    {
        _http.Dispose();
        base.Dispose();
    }

    protected override ProcessStartInfo CommandOf(int node) => Commands.Of(node, DataOf(node));

    protected override Task InitAsync() => Commands.InitAsync();

    protected override async Task<bool> IsReadyAsync()
    {
        for (var node = 0; node < Nodes; node++) await GetAsync(node, "health/ready");
        return true;
    }

    protected override async Task<bool> IsCaughtUpAsync() => await IsReadyAsync()
        && await MetricAsync(0, "dynamo_store_keys") >= _keys && await MetricAsync(0, "dynamo_partitions_refilling") == 0;

    // An operator's command would run on another machine.
    private Task<string> CommandAsync(params string[] words) => Tool.RunAsync(
        "nice", ["-n", "19", Path.Combine(build.Path, "dynamo"), .. words, "--contact", Addresses.Last(), "--timeout", "30s"]);

    /// <summary>The gets and the puts that each node has coordinated.</summary>
    private async Task<double[]> CoordinatedAsync() =>
    [
        .. from page in await Task.WhenAll(Enumerable.Range(0, Nodes).Select(node => GetAsync(node, "metrics")))
           from operation in (string[])["get", "put"]
           select Sum(page, "dynamo_request_duration_seconds_count", $"operation=\"{operation}\""),
    ];

    private async Task<double> MetricAsync(int node, string name) => Sum(await GetAsync(node, "metrics"), name, label: "");

    private static double Sum(string page, string name, string label) => page.Split('\n')
        .Where(line => line.Split('{', ' ')[0] == name && line.Contains(label, StringComparison.Ordinal))
        .Sum(line => double.Parse(line[line.LastIndexOf(' ')..], CultureInfo.InvariantCulture));

    private Task<string> GetAsync(int node, string path) =>
        _http.GetStringAsync($"http://127.0.0.1:{FirstHttpPort + node}/{path}", Cancellation);
}
