using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Tests.Sweep;
using Dynamo.Core.Backup;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Tests.Support;

namespace Dynamo.Backup.Tests;

/// <summary>A backup belongs to the cluster that wrote it.</summary>
[Trait("Level", "Gate")]
public sealed class OwnerTests
{
    [Theory]
    [InlineData(5)]
    [InlineData(0)]
    public async Task The_backup_of_a_predecessor_is_named_and_never_pruned(long founding)
    {
        await using var site = await Site.StartAsync();
        await site.PutAsync("b", "k", "v");
        var own = (await site.BackUpAsync()).Backup;
        var predecessor = own with { Founding = founding, Taken = own.Taken.AddDays(-1) };
        var catalog = new BackupCatalog(site.Target);
        var name = await catalog.WriteAsync(predecessor, default);
        var renamed = await catalog.WriteAsync(predecessor with { Cluster = "other" }, default);

        Assert.Equal([name], (await PruneAfterAsync(name, new() { IsDryRun = true })).Unowned);
        Assert.Equal([name], (await PruneAfterAsync(name, new() { Bucket = "b" })).Unowned);
        Assert.Equal([name], (await PruneAfterAsync(renamed, new())).Unowned);
        Assert.Equal([name], (await PruneAfterAsync(name, new())).Unowned);

        async Task<Removal> PruneAfterAsync(string backup, RestoreOptions options)
        {
            var restore = new ClusterRestore(site.Admin, site.Contact, site.Target, Given.Long, merges: true, null, default);
            Assert.Empty((await restore.RunAsync(backup, options)).Warnings);
            await site.BackUpAsync();
            return (await new OldBackups(site.Target, default).RemoveAsync(own.Cluster, keep: 1))!;
        }
    }

    [Fact]
    public async Task A_negative_founding_id_is_damage()
    {
        using var target = new MemoryTarget();
        var (name, content) = (await Records.SavePartsAsync(target, 0, []) with { Founding = -1 }).Write();
        var failure = Assert.Throws<BackupException>(() => Manifest.Read(name, content));
        Assert.EndsWith("negative founding id", failure.Message, StringComparison.Ordinal);
    }
}
