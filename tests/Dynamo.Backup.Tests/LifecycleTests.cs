using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;

namespace Dynamo.Backup.Tests;

/// <summary>Backups in a bucket whose lifecycle rules expire or archive files.</summary>
public sealed class LifecycleTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_archived_or_expiring_part_is_written_again_with_a_warning(bool trustsParts)
    {
        await using var site = await Site.StartAsync();
        var files = new MemoryTarget();
        site.Target = files;
        await site.PutAsync("b", "k", "v");
        var first = await site.BackUpAsync();
        Assert.Empty(first.Warnings);

        files.Mark(TargetLayout.Parts, new StoredFile(IsArchived: true));
        Assert.Contains("it is archived", Assert.Single(await new BackupCatalog(files).CheckAsync(first.Backup, null, default)).Reason);
        var second = await site.BackUpAsync(trustsParts: trustsParts);
        Assert.StartsWith("1 parts were archived", Assert.Single(second.Warnings), StringComparison.Ordinal);
        Assert.Equal("1 Present", Site.Outcomes(await site.RestoreAsync(site, merges: true)));

        var tomorrow = new DateTimeOffset(2030, 1, 2, 0, 0, 0, TimeSpan.Zero);
        files.Mark(TargetLayout.Parts, new StoredFile(Expires: tomorrow));
        files.NewFiles = new StoredFile(Expires: tomorrow.AddDays(29));
        var third = await site.BackUpAsync(trustsParts: trustsParts);
        Assert.Equal(1, third.NewParts);
        Assert.StartsWith("this backup expires on 2030-01-31", Assert.Single(third.Warnings), StringComparison.Ordinal);
    }
}
