using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;

namespace Dynamo.Backup.Tests.Sweep;

/// <summary>A new backup depends on no part that will soon be unreadable or unlocked.</summary>
public sealed class PartLifetimeTests
{
    [Theory]
    [InlineData(true, null, null, false)]
    [InlineData(false, -10, 30, false)]
    [InlineData(false, 14, 30, false)]
    [InlineData(false, null, 30, false)]
    [InlineData(false, 16, 30, true)]
    [InlineData(false, -10, null, true)]
    public async Task Only_parts_that_last_are_reused(bool isTemporaryCopy, int? daysLeft, int? retentionDays, bool lasts)
    {
        var old = new StoredFile(IsTemporaryCopy: isTemporaryCopy, LockedUntil: In(daysLeft));
        var fresh = new StoredFile(LockedUntil: In(retentionDays));
        Assert.Equal(lasts ? 2 : 0, await CountReusedAsync(old, fresh, TargetMutation.None));
        Assert.Equal(2, await CountReusedAsync(old, fresh, TargetMutation.LifetimesUnseen));

        static DateTimeOffset? In(int? days) => DateTimeOffset.UtcNow + (days * TimeSpan.FromDays(1));
    }

    /// <summary>Backs up one changed and one unchanged partition over parts in the old state.</summary>
    private static async Task<int> CountReusedAsync(StoredFile old, StoredFile fresh, TargetMutation mutation)
    {
        using var files = new MemoryTarget();
        using var target = new FaultyTarget(files, TargetFault.Fails, int.MaxValue, lasts: false, mutation);
        var catalog = new BackupCatalog(target);
        var records = Enumerable.Range(0, 2)
            .Select(p => Enumerable.Range(0, 100).ToDictionary(i => $"{p}-{i}", _ => new string('v', 200))).ToArray();
        await catalog.WriteAsync(await Records.SavePartsAsync(target, 0, records), default);
        files.Mark(TargetLayout.Parts, old);
        files.NewFiles = fresh;
        records[0]["0-0"] = "changed";

        var backup = await Records.SavePartsAsync(target, 1, records);

        Assert.True(await Records.RestoresAsync(files, await catalog.WriteAsync(backup, default), records));
        var states = await Task.WhenAll(
            backup.Parts.Select(part => ((IBackupTarget)files).InspectAsync(TargetLayout.Parts, part.Hash, default)));
        return states.Count(state => state == old);
    }
}
