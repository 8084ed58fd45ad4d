using System.Text.Json;
using Dynamo.Client;
using Dynamo.Core.Membership;
using Dynamo.Tests.Checker;
using Xunit.Abstractions;

namespace Dynamo.Cluster.Tests;

/// <summary>Nodes of two versions in one ring: DYNAMO_OLD_PROGRAMS names the folder of the other version's programs (docs/internals/testing.md#upgrades).</summary>
[Collection(Crowd.Clusters)]
public sealed class UpgradeTests(ITestOutputHelper output) : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly string OldLevel = FeatureLevel.V0150.Release();
    private static readonly string NewLevel = ((FeatureLevel)NodeProtocol.Current).Release();
    private readonly Cli _dynamo = new();

    public void Dispose() => _dynamo.Dispose();

    [OldProgramsFact]
    public async Task Under_load_a_cluster_is_upgraded_node_by_node_and_neither_fails_a_call_nor_loses_a_write()
    {
        var (before, after) = (Path.Combine(OldProgramsFactAttribute.Folder!, "dynamo"), _dynamo.Program);
        var port = Cli.FreePorts(5);
        _dynamo.Program = before;
        await DoneAsync("up", "--nodes", "5", "--detach", "--port", $"{port}");
        var versions = new List<string> { await VersionsAsync() };
        await using var dynamo = await Cli.ConnectAsync(new DynamoClientOptions
        {
            Contacts = [.. Enumerable.Range(port, 5).Select(p => new NodeAddress("127.0.0.1", p))],
            // Cold nodes on a busy machine are slow. Puts are not resent, so a dropped one still fails.
            Timeout = TimeSpan.FromSeconds(30),
        });
        using var oldClient = _dynamo.Start(["shell", "--json", "--timeout", "30s"], readsInput: true);
        // The shell exits when its input is closed.
        await using var input = oldClient.StandardInput;
        var load = new UpgradeLoad(dynamo, oldClient);
        var unheld = await File.ReadAllTextAsync(ConfigOf("n3"));
        await File.AppendAllTextAsync(ConfigOf("n3"), "\ndynamo.cluster.hold-feature-level = on\n");
        // A new client relays through its contact until it has met the other nodes. The restarts need a warm one.
        await load.GoesOnAsync(Limit);
        for (var node = 0; node < 5; node++)
        {
            _dynamo.Program = after;
            await DoneAsync("admin", "can-stop", $"n{node + 1}", "--wait", "1m", "--lease", "10m", "--timeout", "30s");
            Cli.Signal(_dynamo.Processes()[node], "TERM");
            // Until it has ended there is nothing to start.
            await Waiting.UntilAsync(async () => (await _dynamo.RunAsync("up", "--detach")).Status == 0, Limit);
            versions.Add(await VersionsAsync());
            await load.GoesOnAsync(Limit);
            // Half-way, the commands of both versions serve both kinds of node.
            if (node != 2) continue;
            foreach (var cli in new[] { after, before })
            {
                _dynamo.Program = cli;
                // None of this is about time.
                await DoneAsync("put", "cart", "apple", "--timeout", "30s");
                Assert.Equal("apple\n", await DoneAsync("get", "cart", "--timeout", "30s"));
                await DoneAsync("admin", "bucket", "shop", "--r", "1", "--timeout", "30s");
                await DoneAsync("explain", "cart", "--timeout", "30s");
            }
        }
        await load.StopAsync();
        await VerifyAsync(load);
        output.WriteLine($"{load.Tally}\n{string.Join('\n', versions)}");
        Assert.NotEqual(0, load.Tally.CountOf(Rule.StrictQuorums));
        Assert.Equal(OldLevel, await LevelAsync());
        // Rollback: the release opens the store of a crashed upgraded node.
        _dynamo.Program = before;
        await CrashAndRestartAsync(0);
        await VerifyAsync(load);
        // A node of the release that starts empty is refilled by the upgraded nodes.
        await CrashAndRestartAsync(1, losesStore: true);
        await VerifyAsync(load);
        Assert.Equal(versions[0].Split(' ')[..2], (await VersionsAsync()).Split(' ')[..2]);

        await File.WriteAllTextAsync(ConfigOf("n3"), unheld);
        _dynamo.Program = after;
        for (var node = 0; node < 3; node++) await CrashAndRestartAsync(node);
        await Waiting.UntilAsync(async () => await LevelAsync() == NewLevel, Limit);
        await load.PutByOldClientAsync();
        var refused = await _dynamo.RunAsync("get", "cart", "--r", "4", "--json", "--timeout", "30s");
        Assert.Matches("""^{"code":"bad-request",.*"field":"r","limit":"from 1 to 3",""", refused.Errors);
        _dynamo.Program = before;
        await VerifyAsync(load);
        // Without a new feature level, a node of the release is never refused.
        if (NewLevel != OldLevel) await AssertOldNodeIsRefusedAsync();
        _dynamo.Program = before;
        await AssertOldClientMissesNoItemAsync(dynamo);

        // What the versions do not understand of each other is in the nodes' logs.
        foreach (var log in Directory.GetFiles(Path.Combine(_dynamo.Folder, ".dynamo"), "*.log"))
            Assert.DoesNotContain(await File.ReadAllLinesAsync(log),
                line => line.Contains("manifest", StringComparison.Ordinal) || line.StartsWith("[ERROR]", StringComparison.Ordinal));
    }

    private async Task AssertOldClientMissesNoItemAsync(DynamoClient dynamo)
    {
        var item = new DynamoKey("u17", "orders") { Sort = "1" };
        // The client may not have heard of the new level yet.
        await Waiting.UntilAsync(async () => (await dynamo.TryOverwriteAsync(item, new byte[1])).IsDone, Limit);
        Assert.Equal(item, Assert.Single((await dynamo.QueryPageAsync(new(item with { Sort = null }))).Items).Key);
        var listed = await DoneAsync("list", "--bucket", "orders", "--items", "--timeout", "30s");
        Assert.Equal("u17\t1\n", listed);
    }

    private async Task AssertOldNodeIsRefusedAsync()
    {
        Cli.Kill(_dynamo.Processes()[4]);
        _dynamo.Program = Path.Combine(OldProgramsFactAttribute.Folder!, "host", "dynamo-host");
        Outcome old = new(0, "", "");
        // A start fails in another way while the killed node still holds its store.
        // The store has format 7 from its first commit at the new level on.
        await Waiting.UntilAsync(
            async () => (old = await _dynamo.RunAsync("--config", ConfigOf("n5"))).Status == 3
                || old.Errors.Contains("has format 7", StringComparison.Ordinal),
            Limit);
        Directory.Delete(Path.Combine(_dynamo.Folder, ".dynamo", "data", "n5"), recursive: true);
        old = await _dynamo.RunAsync("--config", ConfigOf("n5"));
        Assert.Equal(3, old.Status);
        Assert.Contains($"node n5 supports only feature level {OldLevel}", old.Errors, StringComparison.Ordinal);
    }

    private string ConfigOf(string node) => Path.Combine(_dynamo.Folder, ".dynamo", $"{node}.conf");

    private async Task<string?> LevelAsync()
    {
        using var status = JsonDocument.Parse(await DoneAsync("admin", "status", "--json", "--timeout", "30s"));
        return status.RootElement.GetProperty("featureLevel").GetString();
    }

    private async Task CrashAndRestartAsync(int node, bool losesStore = false)
    {
        Cli.Signal(_dynamo.Processes()[node], "KILL");
        // A rename is atomic, so it is safe while the process is still dying.
        var store = Path.Combine(_dynamo.Folder, ".dynamo", "data", $"n{node + 1}");
        if (losesStore) Directory.Move(store, $"{store}.lost");
        await Waiting.UntilAsync(async () => (await _dynamo.RunAsync("up", "--detach")).Status == 0, Limit);
    }

    private async Task VerifyAsync(UpgradeLoad load)
    {
        await Waiting.UntilAsync(async () => (await _dynamo.RunAsync("admin", "verify")).Status == 0, Limit);
        var faults = await load.CheckAsync();
        Assert.True(faults.Length == 0, string.Join('\n', faults));
    }

    private async Task<string> VersionsAsync()
    {
        using var status = JsonDocument.Parse(await DoneAsync("admin", "status", "--json", "--timeout", "30s"));
        return string.Join(' ', status.RootElement.GetProperty("nodes").EnumerateArray().Select(n => n.GetProperty("version").GetString()));
    }

    private async Task<string> DoneAsync(params string[] arguments)
    {
        var outcome = await _dynamo.RunAsync(arguments);
        Assert.True(outcome.Status == 0, $"dynamo {string.Join(' ', arguments)}: {outcome.Status}, {outcome.Errors}");
        return outcome.Output;
    }
}

/// <summary>Runs only when there are programs of another version.</summary>
public sealed class OldProgramsFactAttribute : FactAttribute
{
    public OldProgramsFactAttribute() => Skip ??= Folder is null ? "DYNAMO_OLD_PROGRAMS=$(tests/Versions/programs) names the programs of another version" : null;

    public static string? Folder => Environment.GetEnvironmentVariable("DYNAMO_OLD_PROGRAMS") is { Length: > 0 } folder ? Path.GetFullPath(folder) : null;
}
