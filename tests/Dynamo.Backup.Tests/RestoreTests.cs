using Dynamo.Backup.Format;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Tests.Support;

namespace Dynamo.Backup.Tests;

/// <summary>Restores of a whole backup.</summary>
[Trait("Level", "Gate")]
public sealed class RestoreTests
{
    private static readonly BucketOptions Single = Given.Bucket(1, 1, 1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Conflict_modes_must_match_also_if_one_is_the_default(bool isSetInBackup)
    {
        await using Site from = await Site.StartAsync(), to = await Site.StartAsync();
        await (isSetInBackup ? from : to).SetAsync("carts", Single with { Conflicts = ConflictMode.LastWriteWins });
        await (isSetInBackup ? to : from).PutAsync("carts", "k", "apple", "pear");
        await from.BackUpAsync();
        Assert.Contains("in the bucket carts", await RefusalAsync(from, to));
    }

    [Fact]
    public async Task Only_a_bucket_without_data_and_options_takes_the_options_of_the_backup()
    {
        await using Site from = await Site.StartAsync(), to = await Site.StartAsync();
        var expiring = Single with { TtlMs = 5000 };
        foreach (var bucket in new[] { "used", "set", "new" }) await from.SetAsync(bucket, expiring);
        await from.BackUpAsync();
        await to.PutAsync("used", "k", "v");
        await to.SetAsync("set", Single);
        Assert.Contains("--merge", (await Assert.ThrowsAsync<BackupException>(() => to.RestoreAsync(from))).Message);
        await to.RestoreAsync(from, new() { IsDryRun = true }, merges: true);
        Assert.Equal(Single, await to.OptionsAsync("new"));

        var report = await to.RestoreAsync(from, merges: true);
        Assert.Equal(["new"], report.OptionsSet);
        Assert.Equal(["set", "used"], report.OptionsKept);
        Assert.Equal((Single, expiring), (await to.OptionsAsync("used"), await to.OptionsAsync("new")));
    }

    [Theory]
    [InlineData(21, 1, "21 bytes, but dynamo.limits.key-bytes is 20")]
    [InlineData(1, 2049, "2049 bytes, but dynamo.limits.value-bytes is 2048")]
    public async Task Live_data_beyond_the_limits_is_refused(int keyBytes, int valueBytes, string reason)
    {
        await using var from = await Site.StartAsync();
        await using var to = await Site.StartAsync(1, "dynamo.limits { key-bytes = 20B, value-bytes = 2KiB }");
        await from.PutAsync("b", new string('f', 20), new string('v', 2048));
        await from.PutAsync("b", new string('k', keyBytes), new string('v', valueBytes));
        await from.BackUpAsync();
        Assert.Contains(reason, await RefusalAsync(from, to));

        await from.Client.RemoveAsync(new(new string('k', keyBytes), "b"));
        await from.BackUpAsync();
        Assert.Equal("1 Restored, 1 Tombstone", Site.Outcomes(await to.RestoreAsync(from)));
        Assert.All(to.Store(Given.N1).Written, write => Assert.InRange(write.Key.Key.Key.Length, 1, 20));
    }

    [Fact]
    public async Task A_merge_keeps_newer_writes_and_reports_them()
    {
        await using var site = await Site.StartAsync();
        foreach (var key in new[] { "same", "deleted", "changed" }) await site.PutAsync("b", key, "old");
        await site.BackUpAsync();
        await site.Client.RemoveAsync(new("deleted", "b"));
        await site.Client.OverwriteAsync(new("changed", "b"), "new"u8.ToArray());
        Assert.Equal("1 Present, 1 LostToValue, 1 LostToDelete", Site.Outcomes(await site.RestoreAsync(site, merges: true)));
        Assert.Equal(("", "new"), (await site.GetAsync("b", "deleted"), await site.GetAsync("b", "changed")));

        site.Store(Given.N1).FailReads(new StoreException("unreadable") { Damaged = StorageKey.Of("any") });
        Assert.Equal("3 Unverified", Site.Outcomes(await site.RestoreAsync(site, merges: true)));
    }

    [Fact]
    public async Task A_part_that_parses_but_has_another_hash_is_refused()
    {
        await using var site = await Site.StartAsync();
        var value = new byte[5000];
        new Random(1).NextBytes(value);
        await site.Client.OverwriteAsync("k", value);
        var part = Path.Combine(site.Folder, "parts", (await site.BackUpAsync()).Backup.Parts.Single().Hash);
        var content = await File.ReadAllBytesAsync(part);
        content[2500] ^= 1;
        await File.WriteAllBytesAsync(part, content);
        Assert.Contains("checksum mismatch", await RefusalAsync(site, site));
    }

    [Fact]
    public async Task A_read_only_target_restores()
    {
        await using var site = await Site.StartAsync();
        await site.PutAsync("b", "k", "v");
        await site.BackUpAsync();
        site.Target = new HookedTarget(site.Target, () => throw new BackupException("access denied"));
        Assert.Equal("1 Present", Site.Outcomes(await site.RestoreAsync(site, merges: true)));
    }

    private static async Task<string> RefusalAsync(Site from, Site to)
    {
        var writes = to.Store(Given.N1).Written.Length;
        var refusal = await Assert.ThrowsAsync<BackupException>(() => to.RestoreAsync(from, merges: true));
        Assert.Equal(writes, to.Store(Given.N1).Written.Length);
        return refusal.Message;
    }
}
