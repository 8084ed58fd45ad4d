using System.Text.Json;
using Dynamo.Cluster.Tests;

namespace Dynamo.Page.Tests;

/// <summary>Nodes in processes of their own, three by default, and a browser.</summary>
public sealed class LiveCluster : IAsyncLifetime
{
    private const int MaxNodes = 6;
    private readonly Cli _dynamo = new();
    private readonly string[] _options;

    public LiveCluster() : this("--nodes", "3")
    {
    }

    /// <param name="options">Of `dynamo up`.</param>
    internal LiveCluster(params string[] options) => _options = options;

    public Browser Browser { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        if (Browser.Path is null) return;
        var browser = Browser.StartAsync();
        await DoAsync(["up", "--detach", "--engine", "memory", "--port", $"{Cli.FreePorts(MaxNodes)}", .. _options]);
        Browser = await browser;
    }

    public async Task DisposeAsync()
    {
        if (Browser is not null) await Browser.DisposeAsync();
        _dynamo.Dispose();
    }

    public async Task<string> DoAsync(params string[] arguments)
    {
        var outcome = await _dynamo.RunAsync(arguments);
        Assert.True(outcome.Status == 0, $"dynamo {string.Join(' ', arguments)}: {outcome.Status}, {outcome.Errors}");
        return outcome.Output;
    }

    public async Task ImportAsync(string bucket, IEnumerable<string> lines)
    {
        var outcome = await _dynamo.RunOnAsync(lines, "import", "--bucket", bucket, "--w", "3");
        Assert.True(outcome.Status == 0, outcome.Errors);
    }

    public void Kill(string node) => Cli.Kill(Node(node).GetProperty("processId").GetInt32());

    public void Signal(string node, string signal) => Cli.Signal(Node(node).GetProperty("processId").GetInt32(), signal);

    /// <summary>Where a node serves the page.</summary>
    public string PageOf(string node) => $"http://127.0.0.1:{Node(node).GetProperty("httpPort").GetInt32()}/";

    public string AddressOf(string node) => Node(node).GetProperty("address").GetString()!;

    /// <param name="path">The node's name, or in a cluster of several data centres "east/n1".</param>
    private JsonElement Node(string path)
    {
        var (site, name) = (Path.GetDirectoryName(path)!, Path.GetFileName(path));
        using var json = JsonDocument.Parse(File.ReadAllText(Path.Combine(_dynamo.Folder, ".dynamo", site, "cluster.json")));
        return json.RootElement.GetProperty("nodes").EnumerateArray().Single(n => n.GetProperty("name").GetString() == name).Clone();
    }
}
