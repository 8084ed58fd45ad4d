using System.Text;
using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;
using Dynamo.Tests.Support;

namespace Dynamo.Backup.Tests;

public sealed class FolderTargetTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Only_the_owner_can_read_the_files()
    {
        if (OperatingSystem.IsWindows()) return;
        using var files = BackupTargets.Open(_folder.Path);
        await files.WriteAsync("parts", "part", [1], default);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_folder.At("parts", "part")));
    }

    [Fact]
    public async Task A_folder_keeps_backups()
    {
        await TargetContract.CheckAsync(_folder.At("new", "folder"));
        using (var files = BackupTargets.Open(_folder.At("new", "folder"))) await TargetContract.SaveAsync(
            await PartStore.OfAsync(files, trustsFiles: false, default), 0, isRandom: false);
        var parts = new DirectoryInfo(_folder.At("new", "folder", "parts")).GetFiles().Select(f => f.Length).Order().ToArray();
        Assert.InRange(parts[0], 1, 200_000);
        Assert.InRange(parts[1], 1_000_000, 1_100_000);
        Assert.Empty(Directory.GetFiles(_folder.At("new", "folder", "unfinished")));
    }

    [Theory]
    [InlineData("", "it is missing")]
    [InlineData("cut", "checksum mismatch")]
    [InlineData("changed", "")]
    [InlineData("emptied", "it is empty")]
    [InlineData("newer", "unknown format 9")]
    public async Task A_damaged_part_is_named_and_written_again(string damage, string reason)
    {
        using var files = BackupTargets.Open(_folder.Path);
        var part = await TargetContract.SaveAsync(
            await PartStore.OfAsync(files, trustsFiles: false, default), 7, isRandom: damage == "cut");
        var path = _folder.At("parts", part.Hash);
        var bytes = await File.ReadAllBytesAsync(path);
        if (damage == "changed") bytes[bytes.Length / 2] ^= 1;
        if (damage == "newer") bytes[0] = 9;
        if (damage.Length == 0) File.Delete(path);
        else await File.WriteAllBytesAsync(path, damage switch { "cut" => bytes[..^1], "emptied" => [], _ => bytes });

        var backup = new Manifest(1, "dynamo", default, 8, Core.Buckets.BucketOptions.Default, new Dictionary<string, Core.Buckets.BucketOptions>(), [], [], false, [part]);
        var (bad, why) = Assert.Single(await new BackupCatalog(files).CheckAsync(backup, null, default));
        Assert.Equal(part, bad);
        Assert.Contains(reason, why);

        var next = await PartStore.OfAsync(files, trustsFiles: false, default);
        Assert.Null(await next.FindAsync([new(7, part.Hash, part.Records, part.Bytes)], default));
        await TargetContract.SaveAsync(next, 7, isRandom: damage == "cut");
        Assert.Empty(await new BackupCatalog(files).CheckAsync(backup, null, default));
    }

    [Fact]
    public async Task A_list_of_parts_that_is_damaged_or_newer_is_refused()
    {
        var backup = new Manifest(Manifest.LinearizableForm + 1, "dynamo", default, 8, Core.Buckets.BucketOptions.Default, new Dictionary<string, Core.Buckets.BucketOptions>(), [], [], false, []);
        using var files = BackupTargets.Open(_folder.Path);
        var catalog = new BackupCatalog(files);
        var name = await catalog.WriteAsync(backup, default);
        Assert.Contains("newer than this program's", (await Assert.ThrowsAsync<BackupException>(() => catalog.ReadAsync(name, default))).Message);
        var path = _folder.At("backups", $"{name}.json");
        await File.WriteAllTextAsync(path, (await File.ReadAllTextAsync(path)).Replace("\"partitions\": 8", "\"partitions\": 9"), Encoding.UTF8);
        Assert.Contains("is damaged", (await Assert.ThrowsAsync<BackupException>(() => catalog.ReadAsync(name, default))).Message);
    }

    [Theory]
    [InlineData("", "the target is empty")]
    [InlineData("s3://", "names no bucket")]
    [InlineData("ftp://host/folder", "is neither a folder nor s3://bucket/prefix")]
    public void A_target_that_is_neither_is_refused(string target, string reason) =>
        Assert.Contains(reason, Assert.Throws<BackupException>(() => BackupTargets.Open(target)).Message);

    [Fact]
    public async Task A_folder_that_cannot_be_written_is_named()
    {
        await File.WriteAllTextAsync(_folder.At("file"), "no folder");
        Assert.Contains("is a file", Assert.Throws<BackupException>(() => BackupTargets.Open(_folder.At("file"))).Message);
        using var files = BackupTargets.Open(_folder.At("file", "folder"));
        Assert.Contains($"the folder {_folder.At("file", "folder")} cannot be used", Assert.Throws<BackupException>(files.NewFile).Message);
    }
}
