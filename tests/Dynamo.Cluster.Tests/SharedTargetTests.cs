using System.Text.Json;

namespace Dynamo.Cluster.Tests;

/// <summary>Two clusters back up into one target.</summary>
[Collection(Crowd.Nodes)]
public sealed class SharedTargetTests : IDisposable
{
    private readonly Cli _east = new();
    private readonly Cli _west = new();

    public void Dispose()
    {
        _east.Dispose();
        _west.Dispose();
    }

    [Fact]
    public async Task A_cluster_restores_its_own_backup_and_pruning_alone_asks_whose_backups_to_remove()
    {
        var target = Path.Combine(_east.Folder, "backups");
        await Task.WhenAll(new[] { _east, _west }.Select(site =>
            DoneAsync(site, "up", "--nodes", "1", "-d", "--engine", "memory", "--port", $"{Cli.FreePorts(1)}")));
        var (older, own) = (await BackUpAsync(_east), await BackUpAsync(_east));
        await BackUpAsync(_west);

        var restored = Parse(await DoneAsync(_east, "admin", "restore", target, "--json", "--timeout", "30s"));
        Assert.Equal(own.GetProperty("backup").GetString(), restored.GetProperty("backup").GetString());
        Assert.Contains("last complete backup: ", await DoneAsync(_east, "admin", "status", "--timeout", "30s"), StringComparison.Ordinal);

        await DoneAsync(_east, "down");
        string[] prune = ["admin", "backup", target, "--prune", "--keep", "1", "--json"];
        var unsure = await _east.RunAsync(prune);
        Assert.Equal((2, true), (unsure.Status, unsure.Errors.Contains("--cluster", StringComparison.Ordinal)));
        var pruned = Parse(await DoneAsync(_east, [.. prune, "--cluster", own.GetProperty("cluster").GetString()!]));
        Assert.Equal(older.GetProperty("backup").GetString(), pruned.GetProperty("removed").EnumerateArray().Single().GetString());

        async Task<JsonElement> BackUpAsync(Cli site) =>
            Parse(await DoneAsync(site, "admin", "backup", target, "--json", "--timeout", "30s"));
    }

    private static JsonElement Parse(string json) => JsonSerializer.Deserialize<JsonElement>(json);

    private static async Task<string> DoneAsync(Cli site, params string[] arguments)
    {
        var outcome = await site.RunAsync(arguments);
        Assert.True(outcome.Status == 0, outcome.Errors);
        return outcome.Output;
    }
}
