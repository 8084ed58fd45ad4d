using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Core.Membership;
using Xunit.Abstractions;

namespace Dynamo.Cluster.Tests;

/// <summary>Nodes of two versions in one ring: DYNAMO_OLD_PROGRAMS names the folder of the other version's programs (docs/internals/testing.md#upgrades).</summary>
[Collection(Crowd.Clusters)]
public sealed class UpgradeTests(ITestOutputHelper output) : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly string OldLevel = FeatureLevel.V080.Release();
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
        output.WriteLine($"{load.Figures}{Environment.NewLine}{string.Join(Environment.NewLine, versions)}");
        Assert.True(load.Failures.Count == 0, string.Join('\n', load.Failures));
        // While a node is down, a fallback acknowledges up to half of the puts of its keys.
        Assert.InRange(load.CheckedShare, 0.5, 1);
        Assert.Empty(await load.LostAsync());
        await Waiting.UntilAsync(async () => (await _dynamo.RunAsync("admin", "verify")).Status == 0, Limit);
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
        await load.PutByOldClientAsync("after-the-rise");
        Assert.Empty(load.Failures);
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
        await Waiting.UntilAsync(async () => (old = await _dynamo.RunAsync("--config", ConfigOf("n5"))).Status == 3, Limit);
        Assert.Contains($"feature level {NewLevel}, but node n5 supports only {OldLevel}", old.Errors, StringComparison.Ordinal);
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
        Assert.Empty(await load.LostAsync());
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

/// <summary>Writers that remember what was acknowledged: new keys, one key that each replaces again and again, and a counter for each.</summary>
internal sealed class UpgradeLoad
{
    private const int Writers = 4;

    // Old nodes must take values with a content type as coordinators, as replicas, and after a rollback.
    private static readonly RequestSettings Text = new() { ContentType = "text/plain" };
    private readonly DynamoClient _dynamo;
    private readonly Process _oldClient;
    private readonly Task<string?> _oldError;
    private readonly CancellationTokenSource _over = new();
    private readonly ConcurrentDictionary<string, string> _acknowledged = new();
    private readonly ConcurrentQueue<string> _failures = new();
    private readonly Task _running;
    private int _calls;
    private int _readBacks;
    private int _strictReads;
    private long _slowest;

    public UpgradeLoad(DynamoClient dynamo, Process oldClient)
    {
        (_dynamo, _oldClient, _oldError) = (dynamo, oldClient, oldClient.StandardError.ReadLineAsync());
        _running = Task.WhenAll(Enumerable.Range(0, Writers).Select(WriteAsync));
    }

    public IReadOnlyCollection<string> Failures => _failures;

    public string Figures => $"{_calls} calls, {_failures.Count} failed, the slowest took {_slowest} ms; {_acknowledged.Count} keys"
        + $"; {_strictReads} of {_readBacks} overwrites were read back strictly";

    /// <summary>The share of the overwrites that were read back at strict quorums.</summary>
    public double CheckedShare => (double)_strictReads / _readBacks;

    public Task GoesOnAsync(TimeSpan limit)
    {
        var enough = Volatile.Read(ref _calls) + 200;
        return Waiting.UntilAsync(() => Task.FromResult(Volatile.Read(ref _calls) >= enough), limit);
    }

    public async Task StopAsync()
    {
        await _over.CancelAsync();
        await _running;
        _over.Dispose();
    }

    /// <summary>The keys that do not hold what was acknowledged last.</summary>
    public async Task<IReadOnlyList<string>> LostAsync()
    {
        var lost = new ConcurrentQueue<string>();
        await Parallel.ForEachAsync(_acknowledged, new ParallelOptions { MaxDegreeOfParallelism = 32 }, async (last, _) =>
        {
            if (await ReadAsync(last.Key) is var read && read != last.Value)
                lost.Enqueue($"{last.Key}: '{read}' in place of '{last.Value}'");
        });
        return [.. lost];
    }

    public Task PutByOldClientAsync(string value) => CallAsync($"old:{value}", value, async key =>
    {
        if (!_oldError.IsCompleted)
        {
            await _oldClient.StandardInput.WriteLineAsync($"put {key} {value}");
            await Task.WhenAny(_oldClient.StandardOutput.ReadLineAsync(), _oldError);
        }
        if (_oldError.IsCompleted) Assert.Fail($"the old client failed: {await _oldError}");
    });

    private async Task WriteAsync(int writer)
    {
        var put = new PutResult(DynamoContext.None, W: 0, Took: []);
        // A rate limit. Unlimited writers would take the CPU that restarting nodes need.
        using var rate = new PeriodicTimer(TimeSpan.FromMilliseconds(70 + (20 * writer)));
        for (var i = 0; await rate.WaitForNextTickAsync() && !_over.IsCancellationRequested; i++)
        {
            var value = $"{i}";
            if (writer == 0) await PutByOldClientAsync(value);
            await CallAsync($"new:{writer}:{i}", value, async key => await _dynamo.PutAsync(key, Encoding.UTF8.GetBytes(value), DynamoContext.None, Text));
            await CallAsync($"again:{writer}", value, async key =>
                put = await _dynamo.PutAsync(key, Encoding.UTF8.GetBytes(value), put.Context));
            await CallAsync($"count:{writer}", $"{i + 1}", async key => await _dynamo.ApplyAsync(key, DynamoUpdate.Increment()));
            await CallAsync($"again:{writer}", value, key => ReadBackAsync(key, value, put));
        }
    }

    // A plain get must succeed. It may be stale if a fallback answers for a slow primary, so the check needs PR.
    private async Task ReadBackAsync(string key, string value, PutResult put)
    {
        Interlocked.Increment(ref _readBacks);
        try
        {
            if (put.Took.Count(node => node.FallbackFor is null) >= 2)
            {
                Assert.Equal(value, await ReadAsync(key, new RequestSettings(PR: 2)));
                Interlocked.Increment(ref _strictReads);
            }
        }
        catch (DynamoQuorumException)
        {
            // One primary is restarting, and another has stalled for so long that it is believed down.
        }
        await ReadAsync(key);
    }

    private async Task CallAsync(string key, string value, Func<string, Task> call)
    {
        var clock = Stopwatch.StartNew();
        try
        {
            await call(key);
            _acknowledged[key] = value;
        }
        catch (Exception e) when (e is DynamoException or Xunit.Sdk.XunitException)
        {
            _failures.Enqueue($"{key} = {value}: {e.Message}");
        }
        Interlocked.Increment(ref _calls);
        InterlockedMax(ref _slowest, clock.ElapsedMilliseconds);
    }

    private async Task<string> ReadAsync(string key, RequestSettings? settings = null)
    {
        var got = await _dynamo.GetAsync(key, settings);
        return string.Join('|', got.Values.Select(v => Encoding.UTF8.GetString(v.Span)).Concat(got.Data.Select(d => d is CounterData c ? $"{c.Value}" : $"{d}")));
    }

    private static void InterlockedMax(ref long of, long value)
    {
        for (var seen = Volatile.Read(ref of); seen < value;) seen = Interlocked.CompareExchange(ref of, value, seen) is var now && now == seen ? value : now;
    }
}

/// <summary>Runs only when there are programs of another version.</summary>
public sealed class OldProgramsFactAttribute : FactAttribute
{
    public OldProgramsFactAttribute() => Skip ??= Folder is null ? "DYNAMO_OLD_PROGRAMS=$(tests/Versions/programs) names the programs of another version" : null;

    public static string? Folder => Environment.GetEnvironmentVariable("DYNAMO_OLD_PROGRAMS") is { Length: > 0 } folder ? Path.GetFullPath(folder) : null;
}
