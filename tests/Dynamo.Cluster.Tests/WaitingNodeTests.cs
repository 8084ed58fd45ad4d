using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Dynamo.Cluster.Tests.Faults;
using Dynamo.Tests.Support;

namespace Dynamo.Cluster.Tests;

/// <summary>Every command and route, on a founder that has started without its volume.</summary>
[Collection(Crowd.Nodes)]
public sealed class WaitingNodeTests : IDisposable
{
    private const string Timeout = "3s";

    // Each request waits its whole timeout for a cluster. More at once would exceed the first window of the node's client.
    private static readonly ParallelOptions Several = new() { MaxDegreeOfParallelism = 2 };
    private static readonly string[] Refusal = ["waits for a cluster", "mount its volume", "dynamo admin init"];

    // These are about the node's process or disk, so they work without a cluster.
    private static readonly string[] OwnCommands =
        ["admin ping", "admin can-stop", "admin drain", "admin compact", "admin rate"];

    private static readonly string[] OwnRoutes = ["/admin/drain", "/health/live", "/health/can-stop", "/metrics"];

    // These succeed, and have the refusal in their text.
    private static readonly string[] ReportingRoutes =
        ["/admin/status", "/admin/events", "/buckets/{bucket}/batch-get", "/buckets/{bucket}/batch-put"];

    private readonly Cli _dynamo = new();
    private readonly WiredCluster _cluster = new(2, "dynamo.ring.partitions = 16", Machine.Plain);
    private readonly ConcurrentQueue<string> _wrong = [];

    private WiredNode Node => _cluster.Nodes[0];

    public void Dispose()
    {
        _dynamo.Dispose();
        _cluster.Dispose();
    }

    [Fact]
    public async Task Every_command_says_that_the_node_waits_and_names_the_cures()
    {
        await _cluster.StartAsync();
        Assert.Equal(0, (await _dynamo.RunAsync("admin", "backup", "backups", "--contact", $"{Node.Address}", "--timeout", "1m")).Status);
        await File.WriteAllTextAsync(Path.Combine(_dynamo.Folder, "rows.csv"), "id,name\nimported,Ada\n");
        foreach (var node in _cluster.Nodes) node.Kill();
        Node.LoseDisk();
        await Node.StartAsync();
        var reads = CommandTable.Reads.Select(line => line.StartsWith("admin", StringComparison.Ordinal) || line == "list" ? line : $"{line} k");
        var lines = CommandTable.Rows.Select(row => row.Line).Concat(reads).Append("admin transfers").Except(["admin init"]).ToArray();

        await Parallel.ForEachAsync(lines.Where(line => !IsOwn(line)), Several, async (line, _) => await RunAsync(line));
        // A drain changes what the node answers.
        foreach (var line in lines.Where(IsOwn)) await RunAsync(line);

        Assert.True(_wrong.IsEmpty, string.Join('\n', _wrong));
    }

    [Fact]
    public async Task Every_route_says_that_the_node_waits_and_names_the_cures()
    {
        await Node.StartAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new($"http://127.0.0.1:{Node.HttpPort}") };
        var paths = JsonNode.Parse(await http.GetStringAsync("/openapi/v1.json"))!["paths"]!.AsObject();
        var routes = (
            from path in paths
            from operation in path.Value!.AsObject()
            select (Method: operation.Key, Path: path.Key, Body: ExampleOf(operation.Value!))).ToArray();

        await Parallel.ForEachAsync(
            routes.Where(route => !OwnRoutes.Contains(route.Path)), Several,
            async (route, _) => await SendAsync(http, route.Method, route.Path, route.Body));
        foreach (var (method, path, body) in routes.Where(route => OwnRoutes.Contains(route.Path))) await SendAsync(http, method, path, body);

        Assert.True(_wrong.IsEmpty, string.Join('\n', _wrong));
    }

    private static bool IsOwn(string line) => OwnCommands.Any(own => line.StartsWith(own, StringComparison.Ordinal));

    private async Task RunAsync(string line)
    {
        var words = line.Split(' ').Select(word => word switch
        {
            "{backups}" => "backups",
            "{spare}" or "{west}" => $"{_cluster.Nodes[1].Address}",
            "n2" or "n3" => Node.Name,
            _ => word,
        });
        string[] arguments = [.. words, "--contact", $"{Node.Address}", "--timeout", Timeout];
        var outcome = await (arguments[0] == "watch" ? FirstWarningAsync(arguments) : _dynamo.RunAsync(arguments));
        var isRefusal = Refusal.All((outcome.Output + outcome.Errors).Contains) && (outcome.Status == 3 || arguments is ["watch", ..] or ["admin", "status", ..]);
        if (IsOwn(line) ? outcome.Status != 0 : !isRefusal) _wrong.Enqueue($"{line}: {outcome}");
    }

    // A feed is followed through outages, so the command goes on after it has named the cause.
    private async Task<Outcome> FirstWarningAsync(string[] arguments)
    {
        using var process = _dynamo.Start(arguments);
        try
        {
            return new(0, "", await process.StandardError.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(1)) ?? "");
        }
        finally
        {
            process.Kill();
        }
    }

    // An address in an example must not lead to a node of someone else.
    private string? ExampleOf(JsonNode operation) => operation["requestBody"]?["content"]?["application/json"]?["example"]?.ToJsonString()
        .Replace("127.0.0.1:7105", $"{_cluster.Nodes[1].Address}", StringComparison.Ordinal);

    private async Task SendAsync(HttpClient http, string method, string path, string? body)
    {
        var query = path switch
        {
            "/admin/preview" or "/admin/explain" => "?key=k",
            "/buckets/{bucket}/indexes/{index}" or "/buckets/{bucket}/indexes/{index}/total" => "?term=t",
            _ => "",
        };
        using var request = new HttpRequestMessage(HttpMethod.Parse(method), string.Concat(path.Split('{', '}')) + query);
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());
        var text = await reader.ReadLineAsync() ?? "";
        var isOwn = OwnRoutes.Contains(path);
        var status = isOwn || ReportingRoutes.Contains(path) ? 200 : 503;
        if ((int)response.StatusCode != status || !(isOwn || Refusal.All(text.Contains)))
            _wrong.Enqueue($"{method} {path}: {(int)response.StatusCode} {text}");
    }
}
