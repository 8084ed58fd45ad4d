using Dynamo.Backup.Format;
using Dynamo.Client.Admin;
using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Indexes;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using static Dynamo.Tests.Support.Given;

namespace Dynamo.Backup.Tests;

/// <summary>The numbers that pruning compares, in the backups of a cluster.</summary>
[Trait("Level", "Gate")]
public sealed class LiveCountTests
{
    private const int Keys = 40;

    [Fact]
    public void A_record_counts_once_if_any_of_its_slices_has_a_value_even_an_expired_one()
    {
        var value = Value("v", 7);
        var tombstone = new VersionSet(value.Clock, [value.Siblings[0] with { IsTombstone = true }]);
        var expired = new VersionSet(value.Clock, [value.Siblings[0] with { ExpiresMs = 1 }]);
        var live = new LiveCount(new HashSet<string>());

        foreach (var set in (VersionSet[])[tombstone, value, value]) live.Add(new BackupItem(StorageKey.Of("sliced"), set));
        live.Add(new BackupItem(StorageKey.Of("deleted"), tombstone));
        live.Add(new BackupItem(StorageKey.Of("expired"), expired));

        Assert.Equal(2, live.Records);
    }

    [Fact]
    public async Task Pruning_keeps_the_backup_from_before_deletes_whose_tombstones_are_still_stored()
    {
        await using var site = await StartFilledAsync();
        var good = await site.BackUpAsync();
        for (var i = 0; i < Keys; i++) await site.Client.RemoveAsync(new($"k{i}", "shop"));
        var emptied = await site.BackUpAsync();

        var removal = await PruneAsync(site, emptied);

        Assert.Equal(Keys, emptied.Backup.Records);
        Assert.Equal([good.Name], removal.Held);
        Assert.EndsWith("otherwise restore the predecessor", Assert.Single(removal.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public async Task Vanished_index_entries_raise_no_alarm_but_keys_that_only_look_like_them_do(bool areEntries, int warnings)
    {
        await using var site = await StartFilledAsync();
        var cluster = (await site.Admin.DirectoryAsync(site.Contact, Long)).ClusterName;
        var bucket = IndexBucket.Of(areEntries ? cluster : "search");
        RecordKey[] keys =
        [
            .. Enumerable.Range(0, Keys)
                .Select(i => new RecordKey(StorageKey.Of(bucket, System.Text.Encoding.UTF8.GetBytes($"shop city 1 {i:x32}")))),
        ];
        foreach (var key in keys) await site.PlantAsync(key, Value("ada", 7), N1);
        await site.BackUpAsync();
        await site.Store(N1).WriteAsync([.. keys.Select(key => new DropIf(key, site.Store(N1).Read(key).Versions))]);

        var removal = await PruneAsync(site, await site.BackUpAsync());

        Assert.Equal(warnings, removal.Warnings.Count);
    }

    [Fact]
    public async Task The_parts_of_a_backup_without_counts_are_read_once()
    {
        await using var site = await StartFilledAsync();
        using var target = new MemoryTarget();
        await BackUpAsync();
        await site.Client.RemoveAsync(new("k0", "shop"));
        var counted = (await BackUpAsync()).Backup;
        Assert.Contains(counted.Parts, part => part.Result is not null);
        var catalog = new BackupCatalog(target);
        foreach (var name in await catalog.NamesAsync(default)) await catalog.RemoveAsync(name, default);
        await catalog.WriteAsync(counted with { Parts = [.. counted.Parts.Select(part => part with { LiveRecords = null })] }, default);
        var reads = 0;
        target.OnOpen = folder => Task.FromResult(folder == TargetLayout.Parts ? Interlocked.Increment(ref reads) : 0);

        foreach (var expectedReads in (int[])[counted.Parts.Count, 0])
        {
            reads = 0;
            var next = await BackUpAsync();
            Assert.Equal((Keys - 1, 0, expectedReads), (next.Backup.Parts.Sum(part => part.LiveRecords), next.NewParts, reads));
        }

        Task<BackupReport> BackUpAsync() =>
            new ClusterBackup(site.Admin, site.Contact, target, Long, isPartial: false, null, default) { TrustsParts = true }
                .RunAsync();
    }

    [Fact]
    public async Task Replicas_that_differ_are_counted_as_merged()
    {
        await using var site = await Site.StartAsync(nodes: 3);
        await site.PlantAsync(new(StorageKey.Of("k")), Value("one", 7), N1);
        await site.PlantAsync(new(StorageKey.Of("k")), Value("two", 8), N2);

        Assert.Equal(1, (await site.BackUpAsync()).Backup.Parts.Sum(part => part.LiveRecords));
    }

    private static async Task<Site> StartFilledAsync()
    {
        var site = await Site.StartAsync();
        for (var i = 0; i < Keys; i++) await site.PutAsync("shop", $"k{i}", new string('v', 1000));
        return site;
    }

    private static async Task<Removal> PruneAsync(Site site, BackupReport last) =>
        (await new OldBackups(site.Target, default).RemoveAsync(last.Backup.Cluster, keep: 1, last.Name))!;
}
