using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;
using Dynamo.Core.Buckets;
using Dynamo.Tests.Support;

namespace Dynamo.Backup.Tests;

public sealed class OldBackupsTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("", 1, "")]
    [InlineData("1 2 3", 1, "1 2")]
    [InlineData("1 2 3", 2, "1")]
    [InlineData("1 2 3", 3, "")]
    [InlineData("1 2 3", 4, "")]
    [InlineData("1 2 3-partial 4-partial", 1, "1")]
    [InlineData("1-partial 2 3-partial 4", 2, "1-partial")]
    [InlineData("1-partial 2-partial", 1, "")]
    [InlineData("1 2-failed 3-failed 4-failed 5-failed", 1, "2-failed")]
    [InlineData("1 2-failed 3 4-failed", 9, "2-failed")]
    [InlineData("1-other 2 3-other 4", 1, "2")]
    public void The_newest_backups_of_the_cluster_that_lack_nothing_are_kept(string all, int keep, string removed)
    {
        var backups = all.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select((name, at) => (name, Backup(at, name.EndsWith("other", StringComparison.Ordinal) ? "other" : "dynamo", name.EndsWith("partial", StringComparison.Ordinal))))
            .Select(b => b.name.EndsWith("failed", StringComparison.Ordinal)
                ? (b.name, b.Item2 with { MayLackWrites = true, Doubts = [new("any record", [], [0])] }) : b).ToArray();
        Assert.Equal(removed.Split(' ', StringSplitOptions.RemoveEmptyEntries), OldBackups.Surplus(backups, new("dynamo", 0), keep));
    }

    [Fact]
    public async Task Nothing_is_removed_while_the_target_is_in_use_or_a_backup_cannot_be_read()
    {
        using var files = BackupTargets.Open(_folder.Path);
        var (catalog, old) = (new BackupCatalog(files), new OldBackups(files, default));
        for (var minute = 0; minute < 3; minute++) await catalog.WriteAsync(Backup(minute, "dynamo", mayLackWrites: false), default);
        await using (await TargetUse.BeginAsync(files, default)) Assert.Null(await old.RemoveAsync("dynamo", 1));

        var newest = _folder.At("backups", $"{(await catalog.NamesAsync(default))[^1]}.json");
        var content = await File.ReadAllBytesAsync(newest);
        await File.WriteAllBytesAsync(newest, content[..^1]);
        await Assert.ThrowsAsync<BackupException>(() => old.RemoveAsync("dynamo", 1));
        Assert.Equal(3, (await catalog.NamesAsync(default)).Count);

        await File.WriteAllBytesAsync(newest, content);
        Assert.Equal(2, (await old.RemoveAsync("dynamo", 1))?.Backups.Count);
    }

    [Fact]
    public async Task A_backup_waits_for_a_removal_and_a_mark_that_was_left_behind_is_passed_over()
    {
        using var files = BackupTargets.Open(_folder.Path);
        Task<TargetUse> backup;
        await using (await TargetUse.TryBeginRemovalAsync(files, default))
        {
            backup = TargetUse.BeginAsync(files, default);
            Assert.False(backup.IsCompleted);
        }
        await (await backup.WaitAsync(TimeSpan.FromSeconds(30))).DisposeAsync();
        Assert.Empty(await files.ListAsync("in-use", default));

        File.WriteAllText(_folder.At("in-use", "left"), "");
        Assert.Null(await TargetUse.TryBeginRemovalAsync(files, default));
        File.SetLastWriteTimeUtc(_folder.At("in-use", "left"), DateTime.UtcNow.AddMinutes(-11));
        await using var alone = await TargetUse.TryBeginRemovalAsync(files, default);
        Assert.NotNull(alone);
    }

    [Theory]
    [InlineData("parts", "catalogue.csv")]
    [InlineData("parts", "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef.bak")]
    [InlineData("backups", "notes.json")]
    [InlineData("unfinished", "chapter1.txt")]
    public async Task Foreign_files_are_left_alone(string folder, string name)
    {
        Directory.CreateDirectory(_folder.At(folder));
        File.WriteAllText(_folder.At(folder, name), "mine");
        File.SetLastWriteTimeUtc(_folder.At(folder, name), DateTime.UnixEpoch);
        using var files = BackupTargets.Open(_folder.Path);
        var (first, _) = (await WriteAsync(files, 0), await WriteAsync(files, 1));
        var removal = await new OldBackups(files, default).RemoveAsync("dynamo", 1);
        Assert.Equal((first, 1), (Assert.Single(removal!.Backups), removal.Parts));
        Assert.Equal("mine", File.ReadAllText(_folder.At(folder, name)));
    }

    [Fact]
    public async Task A_renamed_backup_and_the_one_just_made_stay_with_their_parts()
    {
        using var files = BackupTargets.Open(_folder.Path);
        var renamed = await WriteAsync(files, 0);
        File.Move(_folder.At("backups", $"{renamed}.json"), _folder.At("backups", $"yearly-{renamed}.json"));
        await WriteAsync(files, minute: 99);
        var removal = await new OldBackups(files, default).RemoveAsync("dynamo", 1, await WriteAsync(files, 1));
        Assert.Equal((0, 0), (removal!.Backups.Count, removal.Parts));
    }

    [Fact]
    public async Task Each_step_is_on_disk_before_the_step_that_depends_on_it()
    {
        var syncs = new List<(string Path, int Parts, int Manifests)>();
        using var files = new FolderTarget(_folder.Path, path => syncs.Add(
            (File.Exists(path) ? "file" : Path.GetRelativePath(_folder.Path, path), Count("parts"), Count("backups"))));
        await WriteAsync(files, 0);
        syncs.Clear();
        await WriteAsync(files, 1);
        Assert.Equal([("file", 1, 1), ("file", 2, 1), ("file", 2, 1), ("parts", 2, 1), (".", 2, 1), ("backups", 2, 2)], syncs);
        await new OldBackups(files, default).RemoveAsync("dynamo", 1);
        Assert.Equal((("backups", 2, 1), 1), (syncs[^1], Count("parts")));

        int Count(string folder) => Directory.CreateDirectory(_folder.At(folder)).GetFiles().Length;
    }

    private static async Task<string> WriteAsync(IBackupTarget files, int minute)
    {
        var part = await TargetContract.SaveAsync(
            await PartStore.OfAsync(files, trustsFiles: false, default), minute, isRandom: true);
        var backup = Backup(minute, "dynamo", mayLackWrites: false) with { Parts = [part] };
        return await new BackupCatalog(files).WriteAsync(backup, default);
    }

    private static Manifest Backup(int minute, string cluster, bool mayLackWrites) =>
        new(Manifest.CurrentForm, cluster, DateTimeOffset.UnixEpoch.AddMinutes(minute), 8, BucketOptions.Default, new Dictionary<string, BucketOptions>(), [], [], mayLackWrites, []);
}
