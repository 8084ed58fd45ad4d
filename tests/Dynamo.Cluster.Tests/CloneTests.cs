using System.Text;
using Dynamo.Client;

namespace Dynamo.Cluster.Tests;

/// <summary>"Clone a cluster" in docs/operate/disasters.md, beside a running original of three nodes.</summary>
[Collection(Crowd.Clusters)]
public sealed class CloneTests : IDisposable
{
    private const string Shop = "dynamo.cluster { name = shop, secret = \"the secret of the original\" }";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly string Page = File.ReadAllText(Path.Combine(TutorialTests.RootOf(), "docs", "operate", "disasters.md"))
        .Split("## Clone a cluster\n")[1].Replace("\n   ", "\n", StringComparison.Ordinal);

    private readonly Cli _dynamo = new();
    private readonly HttpClient _http = new();
    private readonly HostProcess[] _original = [new(), new(), new()], _copies = [new(), new(), new()];
    private readonly int _firstHttpPort = Cli.FreePorts(3);

    public void Dispose()
    {
        foreach (var node in _original.Concat(_copies)) node.Dispose();
        _http.Dispose();
        _dynamo.Dispose();
    }

    [Fact]
    public async Task Renamed_copies_form_a_cluster_of_their_own_and_never_reach_the_original()
    {
        await CopyAsync();
        var staging = TutorialTests.Blocks(Page, "hocon").Single();

        // Most copies suffice for the init, and the third member's saved address still leads to the original.
        await Task.WhenAll(StartCopyAsync(0, staging), StartCopyAsync(1, staging));
        await AwaitAsync($"{Command("--from-copies")} --yes", _copies[0]);
        await AwaitAsync("put by-command v --blind", _copies[0]);
        // The absent member's copy may be the only one with the latest write.
        Assert.Equal(3, (await RunAsync("get early", _copies[0])).Status);
        Assert.DoesNotContain(_original[2].Address, (await RunAsync("admin status", _copies[0])).Output, StringComparison.Ordinal);
        Assert.NotEqual(0, (await RunAsync("admin drain n3", _copies[0])).Status);
        await StartCopyAsync(2, staging);
        await AwaitAsync("get early --r 3", _copies[2]);
        await AwaitAsync(Command("accept-losses"), _copies[0]);

        Assert.True((await PutOverHttpAsync()).IsSuccessStatusCode);
        Assert.Equal(1, (await RunAsync("get late", _copies[1])).Status);
        await AwaitAsync("delete early", _copies[1]);
        await AssertOriginalIsUntouchedAsync();
    }

    [Fact]
    public async Task A_copy_with_the_same_name_and_another_secret_serves_no_http()
    {
        await CopyAsync();

        await StartCopyAsync(0, "dynamo.cluster { name = shop, secret = \"the secret of the copy\" }");
        await _copies[0].AwaitLineAsync("waits for a cluster");

        Assert.Equal(503, (int)(await PutOverHttpAsync()).StatusCode);
        await AssertOriginalIsUntouchedAsync();
    }

    [Fact]
    public async Task A_backup_is_restored_into_a_clone_of_another_name_and_size()
    {
        await CopyAsync();
        await AwaitAsync("admin backup backups", _original[0]);
        Directory.Delete(_copies[0].DataDir, recursive: true);
        await _copies[0].StartAsync("dynamo.cluster.name = staging");

        await AwaitAsync(Command("restore").Replace("/backup/dynamo", "backups", StringComparison.Ordinal), _copies[0]);

        Assert.Equal("pear\n", (await RunAsync("get late", _copies[0])).Output);
    }

    // A command of the page, without the program and the contact.
    private static string Command(string word) =>
        TutorialTests.Blocks(Page, "sh").Single(block => block.Contains(word, StringComparison.Ordinal))
            .Split(" --contact")[0]["dynamo ".Length..];

    private static Task StartAsync(HostProcess[] nodes, int index, string settings) => nodes[index].StartAsync($$"""
        {{settings}}
        dynamo { node.name = n{{index + 1}}, bucket { n = 3, r = 2, w = 2 }, ring.partitions = 8 }
        dynamo.cluster { founders = [n1, n2, n3], seeds = ["{{string.Join("\", \"", nodes.Select(node => node.Address))}}"] }
        """);

    private Task StartCopyAsync(int index, string settings) =>
        StartAsync(_copies, index, $"{settings}\ndynamo.http.port = {_firstHttpPort + index}");

    private async Task CopyAsync()
    {
        await Task.WhenAll(_original.Select((_, index) => StartAsync(_original, index, Shop)));
        await _original[0].InitAsync();
        await AwaitAsync("put early apple --w 3", _original[0]);
        foreach (var (node, copy) in _original.Zip(_copies))
        {
            var mark = TutorialTests.Blocks(Page, "sh").Single(block => block.StartsWith("touch", StringComparison.Ordinal))
                .Replace("/var/lib/dynamo/data", copy.DataDir, StringComparison.Ordinal);
            var snapshot = $"kill -STOP {node.ProcessId}; cp -a {node.DataDir} {copy.DataDir}; kill -CONT {node.ProcessId}";
            Assert.Equal(0, (await _dynamo.PasteAsync($"{snapshot}\n{mark}")).Status);
        }
        await AwaitAsync("put late pear", _original[0]);
    }

    private Task<HttpResponseMessage> PutOverHttpAsync() => _http.PutAsync(
        new Uri($"http://127.0.0.1:{_firstHttpPort}/buckets/default/keys/by-http"), new ByteArrayContent([1]));

    private async Task AssertOriginalIsUntouchedAsync()
    {
        await using var client = await _original[0].ConnectAsync();
        var keys = await client.ListAsync("default", settings: new RequestSettings(R: 3)).ToArrayAsync();
        Assert.Equal(["early", "late"], keys.Select(key => Encoding.UTF8.GetString(key.Bytes.Span)).Order());
        await AwaitAsync("admin ready", _original[2]);
    }

    private Task<Outcome> RunAsync(string command, HostProcess at) => _dynamo.RunAsync([.. command.Split(' '), "--contact", at.Address]);

    private Task AwaitAsync(string command, HostProcess at) =>
        Waiting.UntilAsync(async () => (await RunAsync(command, at)).Status == 0, Limit, command);
}
