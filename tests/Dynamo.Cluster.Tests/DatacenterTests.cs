using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Dynamo.Client;
using Xunit.Abstractions;

namespace Dynamo.Cluster.Tests;

[Collection(Crowd.Nodes)]
public sealed class DatacenterTests(ITestOutputHelper output) : IDisposable
{
    private readonly Cli _dynamo = new();
    private readonly int _port = Cli.FreePorts(4);

    public void Dispose() => _dynamo.Dispose();

    [Fact]
    public async Task The_manual_loses_a_site_and_fails_back()
    {
        var commands = (await File.ReadAllTextAsync(Page())).Split("```sh\n")[1].Split("```")[0]
            .Replace("7100", $"{_port}", StringComparison.Ordinal).Replace(
                "--port", "--nodes 1 --port", StringComparison.Ordinal);
        var shown = await PasteAsync(commands);
        Assert.Contains("everything acknowledged in east before", shown, StringComparison.Ordinal);
        Assert.Contains("apple", shown.Split("east is in sync")[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_site_that_is_destroyed_under_load_leaves_every_write_before_its_recovery_point()
    {
        await PasteAsync($"dynamo up -d --datacenters 2 --nodes 2 --port {_port}");
        await using var east = await Cli.ConnectAsync($"127.0.0.1:{_port}");
        await using var west = await Cli.ConnectAsync($"127.0.0.1:{_port + 2}");
        using var stop = new CancellationTokenSource();
        var acked = new ConcurrentDictionary<string, DateTimeOffset>();
        await PutAsync("first");
        var load = Task.WhenAll(Enumerable.Range(0, 4).Select(async worker =>
        {
            for (var i = 0; ; i++) await PutAsync($"{worker}-{i}");
        }));
        // West learns its recovery point a heartbeat after east.
        for (var syncs = 0; syncs == 0 || await PointInWestAsync() <= acked["first"]; syncs++)
        {
            Assert.InRange(syncs, 0, 20);
            await PasteAsync("dynamo admin sync west");
        }
        foreach (var process in _dynamo.Processes("east")) Cli.Kill(process);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => load);

        var point = await PointInWestAsync();
        var promised = acked.Where(write => write.Value < point).Select(write => write.Key).ToArray();
        output.WriteLine($"{promised.Length} of {acked.Count} writes precede the recovery point");
        Assert.NotEmpty(promised);
        foreach (var keys in promised.Chunk(16))
            Assert.All(await Task.WhenAll(keys.Select(key => west.GetAsync(key))), got => Assert.True(got.IsFound));

        async Task PutAsync(string key)
        {
            var put = await east.TryPutAsync(key, new byte[100], DynamoContext.None, cancellation: stop.Token);
            if (put.IsDone) acked[key] = DateTimeOffset.UtcNow;
        }
    }

    private async Task<DateTimeOffset> PointInWestAsync()
    {
        using var status = JsonDocument.Parse(await PasteAsync("dynamo admin status --json --timeout 1m --dir .dynamo/west"));
        return status.RootElement.GetProperty("links")[0].GetProperty("receivedUpTo").GetDateTimeOffset();
    }

    private static string Page([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "docs", "operate", "datacenters.md");

    private async Task<string> PasteAsync(string lines)
    {
        var outcome = await _dynamo.PasteAsync($"dynamo() {{ \"{_dynamo.Program}\" \"$@\"; }}\n{lines}");
        Assert.True(outcome.Status == 0, $"{outcome.Output}{outcome.Errors}");
        return outcome.Output;
    }
}
