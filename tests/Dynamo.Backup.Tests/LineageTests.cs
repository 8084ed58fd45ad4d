using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Tests.Sweep;
using Dynamo.Core.Backup;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Tests.Support;

namespace Dynamo.Backup.Tests;

/// <summary>How a cluster comes to own the backups of other foundings.</summary>
public sealed class LineageTests
{
    [Theory]
    [InlineData(true, FeatureLevel.V090, 7, FeatureLevel.V090, "7")]
    [InlineData(true, FeatureLevel.V090, 5, FeatureLevel.V090, "7 5")]
    [InlineData(false, FeatureLevel.V080, 5, FeatureLevel.V090, "7")]
    [InlineData(true, null, 0, FeatureLevel.V090, "7")] // A lone founder has dropped its header.
    internal void Merges_and_upgrades_are_recorded(bool hadRing, FeatureLevel? from, long id, FeatureLevel to, string owned)
    {
        var founded = ClusterState.Empty.With(RingVersion.Founding(HashRing.Founding([Given.N1], 8, 1)));
        var former = (hadRing ? founded : ClusterState.Empty).With(new ClusterHeader(from, id));
        var state = Lineage.Track(former, founded.With(new ClusterHeader(to, 7)));
        Assert.Equal(owned, string.Join(' ', Lineage.Of("dynamo", state).Foundings));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(Lineage.NoId)]
    public async Task The_backup_of_a_predecessor_is_pruned_only_after_a_whole_restore(long founding)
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
        Assert.Contains(name, (await PruneAfterAsync(name, new())).Backups);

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
        var (name, content) = (await Records.SavePartsAsync(target, 0, []) with { FormerFoundings = [-1] }).Write();
        var failure = Assert.Throws<BackupException>(() => Manifest.Read(name, content));
        Assert.EndsWith("negative founding id", failure.Message, StringComparison.Ordinal);
    }
}
