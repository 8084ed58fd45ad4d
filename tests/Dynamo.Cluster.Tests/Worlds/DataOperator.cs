using System.Text.Json.Nodes;
using Dynamo.Tests.Checker;

namespace Dynamo.Cluster.Tests.Worlds;

/// <summary>A complete backup, with the times of its command.</summary>
internal sealed record TakenBackup(string Name, double Start, double End);

/// <summary>
/// An administrator who imports the bucket with most of the cluster's data, and makes a first and a last backup with pruning.
/// In between come drawn steps: backups, restores, a drop of that bucket, and its undoing.
/// </summary>
internal sealed class DataOperator(WorldDraw draw, Commands commands, Catalog catalog, Logbook logbook)
{
    public const string Target = "backups";
    private const string Stock = "stock";
    private const int StockKeys = 1200;
    private const int Steps = 3;

    // RocksDB keeps records of 4 KiB or more in blob files.
    private const int BlobBytes = 6 << 10;
    private const int KeysPerBlob = 10;
    private readonly Random _random = draw.Chance("data operator");

    // The first pruning after each drop. Lost names the last backup with the stock, if that pruning has removed it.
    private readonly List<(double At, string? Lost)> _pruningsAfterDrops = [];
    private TakenBackup? _lastWithStock;
    private bool _hasStock = true;

    // A drop or its undoing has failed, and may have changed any of the keys.
    private bool _isStockInDoubt;

    public TakenBackup? LastBackup { get; private set; }

    public async Task ImportAsync()
    {
        var lines = Enumerable.Range(0, StockKeys)
            .Select(i => new JsonObject { ["bucket"] = Stock, ["key"] = $"{i}", ["value"] = ValueOf(i) }.ToJsonString());
        await File.WriteAllLinesAsync(Path.Combine(commands.Folder, "stock.jsonl"), lines);
        (await commands.RunAsync(["import", "stock.jsonl", "--in-flight", "32"])).OrThrow();
        // The compaction flushes the large values into blob files.
        if (draw.HasBlobs) (await commands.RunAsync(["admin", "compact"])).OrThrow();
    }

    public async Task RunAsync()
    {
        await BackUpAsync();
        for (var step = 0; step < Steps; step++)
        {
            await (_random.Next(8) switch
            {
                _ when LastBackup is null => BackUpAsync(),
                0 => BackUpAsync(),
                1 => RestoreWithoutMergeAsync(),
                <= 4 => _hasStock ? DropAsync() : UndoDropAsync(),
                _ => RestoreAsync([Target, "--merge"]),
            });
        }
        await BackUpAsync();
    }

    /// <param name="arguments">Those after <c>dynamo admin restore</c>.</param>
    public async Task<Reply> RestoreAsync(string[] arguments, params Refusal[] intended)
    {
        var start = logbook.Now;
        var restoring = commands.RunAsync(["admin", "restore", .. arguments], intended);
        do catalog.MayBeIncomplete |= logbook.Outages.Any(outage => outage.FailsRequests && outage.Overlaps(start, logbook.Now));
        while (await Task.WhenAny(restoring, Task.Delay(50)) != restoring);
        var reply = await restoring;
        catalog.MayBeIncomplete |= reply.WasRepeated || !(reply.ReachedAll || intended.Any(reply.Is));
        return reply;
    }

    /// <summary>Call in the healed cluster.</summary>
    public async Task CheckAsync(History history)
    {
        // Pruning distrusts a backup with over a quarter fewer records. Many other keys could make up for the stock.
        foreach (var (at, lost) in _pruningsAfterDrops)
        {
            var otherKeys = history.Operations.Where(o => o.AddsValue && o.Start <= at).DistinctBy(o => o.Key).Count();
            if (otherKeys > 2 * StockKeys / 3) continue;
            logbook.Judge(Rule.BackupHolds, lost is null, $"pruning has removed {lost} after a drop of most data");
        }
        if (_isStockInDoubt) return;
        var export = (await commands.RunAsync(["export", "--bucket", Stock, "--in-flight", "32"])).OrThrow();
        var exported = export.Documents.Select(line => (Key: int.Parse((string)line["key"]!), Value: (string?)line["value"]));
        var expected = Enumerable.Range(0, _hasStock ? StockKeys : 0).Select(i => (i, (string?)ValueOf(i)));
        logbook.Judge(
            _hasStock ? Rule.RestoreHolds : Rule.DropHolds, exported.OrderBy(line => line.Key).SequenceEqual(expected),
            $"the export of {Stock} has {exported.Count()} lines, and should have exactly the {expected.Count()} imported ones");
    }

    private string ValueOf(int key) =>
        $"{key} {new string((char)('a' + (key % 26)), draw.HasBlobs && key % KeysPerBlob == 0 ? BlobBytes : 50)}";

    private async Task BackUpAsync()
    {
        var start = logbook.Now;
        var reply = await commands.RunAsync(["admin", "backup", Target, "--keep", "1", "--json"]);
        if (!reply.IsDone) return;
        var previous = LastBackup;
        LastBackup = new((string)reply.Json["backup"]!, start, logbook.Now);
        if (_isStockInDoubt) return;
        if (_hasStock) _lastWithStock = LastBackup;
        else if (_lastWithStock is { } needed && needed == previous) await NotePruningAsync(needed);
    }

    private async Task NotePruningAsync(TakenBackup needed)
    {
        var list = (await commands.RunLocallyAsync(["admin", "backup", Target, "--list", "--json"])).OrThrow();
        var isKept = list.Documents.Any(backup => (string?)backup["backup"] == needed.Name);
        _pruningsAfterDrops.Add((logbook.Now, isKept ? null : needed.Name));
        if (!isKept) _lastWithStock = null;
    }

    private async Task DropAsync()
    {
        var reply = await commands.RunAsync(["admin", "drop-bucket", Stock, "--yes"]);
        _hasStock = false;
        _isStockInDoubt |= !reply.ReachedAll;
    }

    private async Task UndoDropAsync()
    {
        if (_lastWithStock is null || _isStockInDoubt) return;
        var reply = await RestoreAsync([Target, "--bucket", Stock, "--backup", _lastWithStock.Name]);
        _hasStock = true;
        _isStockInDoubt |= !reply.ReachedAll || reply.WasRepeated;
    }

    private async Task RestoreWithoutMergeAsync()
    {
        var reply = await RestoreAsync([Target], new Refusal(3, "has data"));
        logbook.Judge(Rule.RestoreHolds, !reply.IsDone, "a restore without --merge has written into a cluster with data");
    }
}
