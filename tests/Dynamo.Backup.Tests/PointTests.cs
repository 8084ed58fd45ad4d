using System.Text;
using Dynamo.Backup.Format;
using Dynamo.Backup.Nodes;
using Dynamo.Backup.Points;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Undo;
using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Core.Wire;
using static Dynamo.Tests.Support.Given;

namespace Dynamo.Backup.Tests;

[Trait("Level", "Gate")]
public sealed class PointTests
{
    private const string AllReplicas = "dynamo.bucket.w = 3";

    [Fact]
    public async Task A_point_equals_a_backup_of_its_time_however_many_points_lie_before_it()
    {
        await using var site = await Site.StartAsync(3, AllReplicas);
        await site.PutAsync("shop", "old", "kept");
        using var run = await BeginRunAsync(site);
        var random = new Random(1);
        for (var point = 1; point <= 35; point++)
        {
            await site.PutAsync("shop", $"k{random.Next(8)}", $"v{point}");
            await site.Client.RemoveAsync(new($"k{random.Next(8)}", "shop"));
            await site.Client.ApplyAsync(new("likes", "shop"), DynamoUpdate.Increment());
            Assert.Null(await run.TryTakeAsync());
            if (point is not (1 or 15 or 16 or 35)) continue;
            var whole = await RecordsAsync(site, (await site.BackUpAsync()).Name);
            Assert.Equal(whole, await RecordsAsync(site, NameOfLast(run)));
        }
    }

    [Fact]
    public async Task A_point_has_more_keys_and_larger_values_than_one_message()
    {
        await using var site = await Site.StartAsync(3, AllReplicas);
        using var run = await BeginRunAsync(site);
        await site.Client.WriteAllAsync(Enumerable.Range(0, 4500)
            .Select(i => BulkWrite.Overwrite(new($"k{i}", "shop"), new byte[i % 500 == 0 ? 900_000 : 10])));

        Assert.Null(await run.TryTakeAsync());

        Assert.Equal(await RecordsAsync(site, (await site.BackUpAsync()).Name), await RecordsAsync(site, NameOfLast(run)));
    }

    [Fact]
    public async Task An_undo_between_points_keeps_an_edit_since_the_backup()
    {
        await using var site = await Site.StartAsync(3, AllReplicas);
        await SetAsync(site, "backed up");
        using var run = await BeginRunAsync(site);
        var from = await PointWithAsync(site, run, "edited");
        var until = await PointWithAsync(site, run, "mistake");

        await new ClusterUndo(site.Admin, site.Contact, site.Target, Long, null, default).RunAsync(from, until, new() { Bucket = "shop" });

        Assert.Equal("edited", await site.GetAsync("shop", "k"));
    }

    [Fact]
    public async Task No_change_of_a_point_file_gives_other_records()
    {
        await using var site = await Site.StartAsync();
        using var run = await BeginRunAsync(site);
        var before = await PointWithAsync(site, run, "a");
        await PointWithAsync(site, run, "b");
        var file = Directory.GetFiles(Path.Combine(site.Folder, TargetLayout.Points)).Max(StringComparer.Ordinal)!;
        Assert.Null(await run.TryTakeAsync());
        var (stored, expected) = (File.ReadAllBytes(file), await RecordsAsync(site, NameOfLast(run)));

        for (var at = 0; at < stored.Length; at += 3)
        {
            File.WriteAllBytes(file, [.. stored[..at], (byte)(stored[at] ^ 0x81), .. stored[(at + 1)..]]);
            // The ZIP format has bytes that mean nothing.
            var failure = await Xunit.Record.ExceptionAsync(async () => Assert.Equal(expected, await RecordsAsync(site, NameOfLast(run))));
            Assert.True(failure is null or MalformedBytesException, $"byte {at}: {failure}");
        }
        File.WriteAllBytes(file, stored[..^30]);
        await Assert.ThrowsAsync<MalformedBytesException>(() => RecordsAsync(site, NameOfLast(run)));
        File.Delete(file);
        await Assert.ThrowsAsync<MalformedBytesException>(() => RecordsAsync(site, NameOfLast(run)));
        var saved = (await new BackupCatalog(site.Target).ReadAsync(run.Backup!, default)).Run!;
        await Assert.ThrowsAsync<MalformedBytesException>(
            () => new PointCatalog(site.Target, default).RequireNoneMissingAsync(saved, run.Points));
        Assert.Single(await RecordsAsync(site, before));
    }

    [Fact]
    public async Task A_time_means_the_last_point_that_had_ended_and_a_time_in_a_gap_is_refused()
    {
        await using var site = await Site.StartAsync();
        using var run = await BeginRunAsync(site);
        var (first, second) = (await PointWithAsync(site, run, "a"), await PointWithAsync(site, run, "b"));
        var catalog = new BackupCatalog(site.Target);
        var span = (await catalog.ReadAnyAsync(second, default)).Span!;
        var timeline = new Timeline(new(site.Target, default), [(run.Backup!, await catalog.ReadAsync(run.Backup!, default))]);

        Assert.Equal(second, await timeline.EndedByAsync(span.Ended));
        Assert.Equal(second, await timeline.EndedByAsync(span.Ended.AddSeconds(89)));
        Assert.NotEqual(second, await timeline.EndedByAsync(span.Ended.AddTicks(-1)));
        Assert.Equal(second, await timeline.BegunFromAsync((await catalog.ReadAnyAsync(first, default)).Span!.Began.AddTicks(1)));
        var refusal = await Assert.ThrowsAsync<BackupException>(() => timeline.EndedByAsync(span.Ended.AddSeconds(91)));
        Assert.Contains($"The last before it is {second}", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_time_is_not_rounded_across_a_gap_between_runs()
    {
        await using var site = await Site.StartAsync();
        using var run = await BeginRunAsync(site);
        var catalog = new BackupCatalog(site.Target);
        var backup = await catalog.ReadAsync(run.Backup!, default);
        var end = (await catalog.ReadAnyAsync(NameOfLast(run), default)).Span!.Ended;
        var next = backup with { Run = new(new('0', 32), 10_000), Span = new(end.AddSeconds(70), end.AddSeconds(71)) };
        var timeline = new Timeline(new(site.Target, default), [(run.Backup!, backup), ("next", next)]);

        Assert.Equal(NameOfLast(run), await timeline.EndedByAsync(end.AddSeconds(30)));
        await Assert.ThrowsAsync<BackupException>(() => timeline.EndedByAsync(end.AddSeconds(35)));
        await Assert.ThrowsAsync<BackupException>(() => timeline.BegunFromAsync(end.AddSeconds(35)));
    }

    [Fact]
    public async Task A_failed_upload_ends_the_run_because_its_file_may_still_arrive()
    {
        await using var site = await Site.StartAsync();
        var target = new MemoryTarget();
        site.Target = target;
        using var run = await BeginRunAsync(site);
        target.Capacity = 0;
        Assert.Equal("the target is full", await run.TryTakeAsync());
        target.Capacity = long.MaxValue;

        Assert.Equal("the target is full", await run.TryTakeAsync());
        Assert.Equal((true, 1), (run.HasEnded, run.Points));
    }

    [Fact]
    public async Task The_points_of_an_empty_backup_keep_a_restore_from_choosing_a_predecessor()
    {
        await using var site = await Site.StartAsync();
        using var run = await BeginRunAsync(site);
        await PointWithAsync(site, run, "a");
        Assert.Null(await run.TryTakeAsync());
        var point = await new BackupCatalog(site.Target).ReadAnyAsync(NameOfLast(run), default);
        var plain = await site.BackUpAsync();
        (string, Manifest)[] all = [(plain.Name, plain.Backup with { Founding = 1 }), (NameOfLast(run), point)];

        var refusal = Assert.Throws<BackupException>(() => DefaultBackup.Choose(all, point.Cluster));

        Assert.Contains(NameOfLast(run), refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Points_are_pruned_with_their_backup()
    {
        await using var site = await Site.StartAsync();
        using var old = await BeginRunAsync(site);
        await PointWithAsync(site, old, "a");
        using var run = await BeginRunAsync(site);
        var point = await PointWithAsync(site, run, "b");

        await new OldBackups(site.Target, default).RemoveAsync((await site.Admin.ClusterAsync(site.Contact, Long)).Name, keep: 1);

        Assert.Equal(run.Points, Directory.GetFiles(Path.Combine(site.Folder, TargetLayout.Points)).Length);
        Assert.Single(await RecordsAsync(site, point));
    }

    private static string NameOfLast(PointRun run) => PointCatalog.NameOf(run.Backup!, run.Points);

    private static Task SetAsync(Site site, string value) => site.Client.OverwriteAsync(new("k", "shop"), Encoding.UTF8.GetBytes(value));

    private static async Task<string> PointWithAsync(Site site, PointRun run, string value)
    {
        await SetAsync(site, value);
        Assert.Null(await run.TryTakeAsync());
        return NameOfLast(run);
    }

    private static async Task<PointRun> BeginRunAsync(Site site)
    {
        var admin = site.Admin;
        var tracker = new ClusterTracker(admin.Nodes, site.Contact, await admin.DirectoryAsync(site.Contact, Long), "", Long, default);
        PointRun? run = null;
        var report = await new ClusterBackup(admin, site.Contact, site.Target, Long, isPartial: false, null, default)
        {
            BeginRun = places => run = new(admin.Nodes, tracker, site.Target, places, TimeSpan.FromSeconds(10), Long, default),
        }.RunAsync();
        run!.Backup = report.Name;
        return run;
    }

    private static async Task<string[]> RecordsAsync(Site site, string name)
    {
        var backup = await new BackupCatalog(site.Target).ReadAnyAsync(name, default);
        return await new BackupRecords(site.Target, backup, new()).ReadAsync(_ => { }, default)
            .Select(item =>
                $"{item.Key} {item.Set.Clock} {string.Join(' ', item.Set.Siblings.Select(value => (value.Dot, value.Value.Length)))}")
            .ToArrayAsync();
    }
}
