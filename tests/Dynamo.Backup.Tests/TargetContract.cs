using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Backup.Tests;

/// <summary>What every target does: a backup that is written there is listed, read, checked and, when it is old, removed.</summary>
internal static class TargetContract
{
    public static async Task CheckAsync(string target)
    {
        using var files = BackupTargets.Open(target);
        var catalog = new BackupCatalog(files);
        Assert.Empty(await catalog.NamesAsync(default));

        var parts = await PartStore.OfAsync(files, trustsFiles: false, default);
        // The first is compressed, and the second is not; both take several reads.
        ManifestPart[] saved = [await SaveAsync(parts, 0, isRandom: false), await SaveAsync(parts, 1, isRandom: true)];
        await SaveAsync(parts, 1, isRandom: true);
        Assert.Equal(2, parts.Written);
        var backup = new Manifest(
            Manifest.CurrentForm, "dynamo", new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.Zero), 2, BucketOptions.Default,
            new Dictionary<string, BucketOptions> { ["logs"] = new(new QuorumRules(5, 1, 3, 1, 2, 3), ConflictMode.LastWriteWins, 20, TtlMs: 60_000) },
            [new ManifestNode("n1", "00ff")], ["n2"], MayLackWrites: false, saved);
        var name = await catalog.WriteAsync(backup, default);

        Assert.StartsWith("20260102-030405-", name, StringComparison.Ordinal);
        Assert.Equal([name], await catalog.NamesAsync(default));
        var read = await catalog.ReadAsync(name, default);
        Assert.Equal(backup.Write().Content, read.Write().Content);
        Assert.Equal(backup.Buckets["logs"], read.Buckets["logs"]);
        Assert.Empty(await catalog.CheckAsync(read, null, default));
        foreach (var part in saved)
        {
            await using var file = await files.OpenAsync(BackupCatalog.Parts, part.Hash, default);
            Assert.Equal(part.Records, await PartReader.ItemsAsync(file).CountAsync());
        }
        var again = await PartStore.OfAsync(files, trustsFiles: false, default);
        Assert.Equal(saved[0].Hash, (await again.FindAsync([new(0, saved[0].Hash, 1, 1)], default))?.Top.Hash);

        // A newer backup that needs only the second part, and a part of none.
        var newer = await catalog.WriteAsync(backup with { Taken = backup.Taken.AddDays(1), Parts = [saved[1]] }, default);
        await SaveAsync(parts, 2, isRandom: true);
        var removal = await new OldBackups(files, default).RemoveAsync("dynamo", 1);
        Assert.Equal((name, 2), (Assert.Single(removal!.Backups), removal.Parts));
        Assert.Equal([newer], await catalog.NamesAsync(default));
        Assert.Equal([saved[1].Hash], (await files.ListAsync(BackupCatalog.Parts, default)).Keys);
        Assert.Empty(await files.ListAsync("in-use", default));
        await Assert.ThrowsAsync<BackupException>(() => catalog.WriteAsync(backup, default));
    }

    public static async Task<ManifestPart> SaveAsync(PartStore parts, int partition, bool isRandom) => (await parts.SaveAsync(partition, [], part =>
    {
        var random = new Random(partition);
        var (value, dot) = (new byte[1000], new Dot(new Tenure(new StoreId(1), 1), 1));
        for (var i = 0; i < 1000; i++)
        {
            if (isRandom) random.NextBytes(value);
            part.Add(StorageKey.Of($"key-{i}"), VersionSet.Empty.Put(new Write(CausalContext.Empty, value.ToArray(), IsTombstone: false, 0, 0), dot));
        }
        return Task.CompletedTask;
    }, default)).Top;
}
