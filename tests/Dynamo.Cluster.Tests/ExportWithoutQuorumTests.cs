using System.Diagnostics;
using Dynamo.Client;

namespace Dynamo.Cluster.Tests;

[Collection(Crowd.Clusters)]
public sealed class ExportWithoutQuorumTests : IDisposable
{
    private const int Partitions = 256;
    private const int Keys = 1000;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private readonly Cli _dynamo = new();

    public void Dispose() => _dynamo.Dispose();

    // With N = 1, the partitions of the dead node lie scattered between the others. With N = 2, all lack their quorum.
    [Fact]
    public async Task It_names_the_missing_partitions_without_a_timeout_for_each()
    {
        await DoneAsync("up", "--nodes", "2", "--engine", "memory", "--detach", "--port", $"{Cli.FreePorts(2)}");
        await DoneAsync("admin", "bucket", "single", "--n", "1", "--r", "1", "--w", "1", "--yes", "--timeout", "30s");
        // While N changes, a read needs the former primaries too.
        await DoneAsync("admin", "transfers", "--wait", "--timeout", "30s");
        await DoneAsync("put", "k", "v", "--bucket", "double", "--timeout", "30s");
        await using (var client = await Cli.ConnectAsync(await _dynamo.AddressesAsync()))
            await client.WriteAllAsync(Enumerable.Range(0, Keys).Select(i => BulkWrite.Overwrite(new($"k{i}", "single"), new byte[1])));
        Cli.Kill(_dynamo.Processes()[1]);

        await FailsAsync("all.csv", [], $"{Partitions} of {Partitions} partitions had no quorum");
        await FailsAsync("double.jsonl", ["--bucket", "double"], $"{Partitions} of {Partitions} partitions had no quorum");
        await FailsAsync("single.jsonl", ["--bucket", "single"], $"{Partitions / 2} of {Partitions} partitions had no quorum");

        var written = await File.ReadAllLinesAsync(Path.Combine(_dynamo.Folder, "incomplete-single.jsonl"));
        Assert.InRange(written.Length, Keys * 4 / 10, Keys * 6 / 10);
    }

    private async Task FailsAsync(string file, string[] options, string cause)
    {
        var clock = Stopwatch.StartNew();
        var outcome = await _dynamo.RunAsync(["export", file, .. options, "--timeout", $"{Timeout.TotalSeconds}s"]);

        Assert.True(outcome.Status == 3 && outcome.Errors.Contains(cause, StringComparison.Ordinal), $"{file}: {outcome}");
        Assert.InRange(clock.Elapsed, TimeSpan.Zero, Timeout * Partitions / 16);
    }

    private async Task DoneAsync(params string[] arguments)
    {
        var outcome = await _dynamo.RunAsync(arguments);
        Assert.True(outcome.Status == 0, $"{string.Join(' ', arguments)}: {outcome}");
    }
}
