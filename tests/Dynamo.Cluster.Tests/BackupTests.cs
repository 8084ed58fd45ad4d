using System.Text;
using System.Text.Json;
using Dynamo.Backup;
using Dynamo.Backup.Targets;
using Dynamo.Client;

namespace Dynamo.Cluster.Tests;

/// <summary>`dynamo admin backup` and `restore` on real clusters.</summary>
[Collection(Crowd.Clusters)]
public sealed class BackupTests : IDisposable
{
    private const int Keys = 300;
    private readonly Cli _old = new();
    private readonly Cli _new = new();

    public void Dispose()
    {
        _old.Dispose();
        _new.Dispose();
    }

    [Fact]
    public async Task A_backup_taken_under_load_is_restored_into_a_cluster_of_another_shape()
    {
        var target = Path.Combine(_old.Folder, "backups");
        await DoneAsync(_old, "up", "--nodes", "3", "--detach", "--port", Cli.FreePorts(3).ToString());
        await DoneAsync(_old, "admin", "bucket", "logs", "--n", "2", "--conflicts", "last-write-wins");
        await DoneAsync(_old, "admin", "bucket", "strict", "--w", "3");
        await using (var dynamo = await Cli.ConnectAsync(await _old.AddressesAsync()))
        {
            await Task.WhenAll(Enumerable.Range(0, Keys).Select(async i =>
            {
                var first = await dynamo.PutAsync($"key-{i}", Encoding.UTF8.GetBytes($"{i}"), DynamoContext.None);
                if (i % 3 == 1) await dynamo.PutAsync($"key-{i}", "sibling"u8.ToArray(), DynamoContext.None);
                if (i % 3 == 2) await dynamo.DeleteAsync($"key-{i}", first.Context);
            }));
            await dynamo.PutAsync(new DynamoKey("logs", "line"), "kept"u8.ToArray(), DynamoContext.None);

            using var enough = new CancellationTokenSource();
            var load = Task.WhenAll(Enumerable.Range(0, 8).Select(async writer =>
            {
                for (var i = 0; !enough.IsCancellationRequested; i++) await dynamo.PutAsync($"load-{writer}-{i % 500}", "x"u8.ToArray(), DynamoContext.None);
            }));
            await DoneAsync(_old, "admin", "backup", target);
            await enough.CancelAsync();
            await load;
        }

        await DoneAsync(_new, "up", "--nodes", "2", "--detach", "--port", Cli.FreePorts(2).ToString(), "--set", "dynamo.ring.partitions=16");
        Assert.Contains("'strict' need 3 nodes", (await _new.RunAsync("admin", "restore", target)).Errors);
        Assert.StartsWith("restored ", (await DoneAsync(_new, "admin", "restore", target, "--yes")).Output, StringComparison.Ordinal);
        await AssertRestoredAsync();
        Assert.Contains("N 2, R 2, W 2, last-write-wins", (await DoneAsync(_new, "admin", "bucket", "logs")).Output);

        var again = await _new.RunAsync("admin", "restore", target);
        Assert.Equal(3, again.Status);
        Assert.Contains("--merge", again.Errors);
        await DoneAsync(_new, "admin", "restore", target, "--merge");
        await AssertRestoredAsync();

        await DoneAsync(_new, "admin", "drop-bucket", "default", "--yes");
        Assert.Equal(2, (await _new.RunAsync("admin", "restore", target, "--prefix", "key-")).Status);
        string[] undo = ["admin", "restore", target, "--bucket", "default", "--prefix", "key-"];
        Assert.Contains("would restore 200 keys", (await DoneAsync(_new, [.. undo, "--dry-run"])).Output);
        Assert.Contains("\"restored\":200", (await DoneAsync(_new, [.. undo, "--json"])).Output);
        await AssertRestoredAsync();

        // Once the replicas are equal, a second backup moves nothing.
        await Waiting.UntilAsync(async () =>
        {
            using var report = JsonDocument.Parse((await DoneAsync(_old, "admin", "backup", target, "--json")).Output);
            return report.RootElement.GetProperty("bytesRead").GetInt64() == 0;
        }, TimeSpan.FromMinutes(1));
        Assert.Contains("is undamaged", (await DoneAsync(_old, "admin", "backup", target, "--verify")).Output);

        using var files = BackupTargets.Open(target);
        var catalog = new BackupCatalog(files);
        var newest = await catalog.ReadAsync((await catalog.NamesAsync(default))[^1], default);
        var (partial, content) = (newest with { MayLackWrites = true }).Write();
        await File.WriteAllBytesAsync(Path.Combine(target, "backups", $"{partial}.json"), content);
        var list = (await DoneAsync(_old, "admin", "backup", target, "--list")).Output.Split('\n');
        Assert.Contains(partial, Assert.Single(list, line => line.Contains("incomplete", StringComparison.Ordinal)));
        File.Delete(Path.Combine(target, "parts", newest.Parts[0].Hash));
        Assert.Equal(1, (await _old.RunAsync("admin", "backup", target, "--verify")).Status);
    }

    private async Task AssertRestoredAsync()
    {
        await using var dynamo = await Cli.ConnectAsync(await _new.AddressesAsync());
        for (var i = 0; i < Keys; i++)
        {
            string[] expected = (i % 3) switch { 0 => [$"{i}"], 1 => [$"{i}", "sibling"], _ => [] };
            Assert.Equal(expected, (await dynamo.GetAsync($"key-{i}")).Values.Select(v => Encoding.UTF8.GetString(v.Span)).Order(StringComparer.Ordinal));
        }
        Assert.Equal("kept"u8.ToArray(), (await dynamo.GetAsync(new DynamoKey("logs", "line"))).Values.Single().ToArray());
    }

    private static async Task<Outcome> DoneAsync(Cli dynamo, params string[] arguments)
    {
        var outcome = await dynamo.RunAsync(arguments);
        Assert.True(outcome.Status == 0, $"dynamo {string.Join(' ', arguments)}: {outcome.Status}, {outcome.Errors}");
        return outcome;
    }
}
