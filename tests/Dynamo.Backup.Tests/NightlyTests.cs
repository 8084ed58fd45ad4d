using System.Text;
using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Client;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using static Dynamo.Tests.Support.Given;

namespace Dynamo.Backup.Tests;

/// <summary>What a job that runs every night meets, on a cluster.</summary>
[Trait("Level", "Gate")]
public sealed class NightlyTests
{
    [Fact]
    public async Task A_later_backup_stores_the_changes_and_brings_back_no_reaped_key()
    {
        await using var site = await Site.StartAsync();
        await FillAsync(site);
        var first = await site.BackUpAsync();
        var reaped = new RecordKey(StorageKey.Of("k1"));
        await site.Store(N1).WriteAsync([new DropIf(reaped, site.Store(N1).Read(reaped).Versions)]);
        await site.Client.OverwriteAsync("k2", "new"u8.ToArray());
        await site.Client.RemoveAsync("k3");

        var second = (await site.BackUpAsync()).Backup;
        var added = second.Parts.ExceptBy(first.Backup.Parts.Select(part => part.Hash), part => part.Hash).Sum(part => part.Records);
        Assert.Equal((3, 199, 3), (second.Form, second.Records, added));
        Assert.Equal(0, (await site.BackUpAsync()).NewParts);
        await new OldBackups(site.Target, default).RemoveAsync(second.Cluster, keep: 1);

        await using var copy = await Site.StartAsync();
        await copy.RestoreAsync(site);
        Assert.Equal(["", "new", "", "4"], await Task.WhenAll(Enumerable.Range(1, 4).Select(i => copy.GetAsync("default", $"k{i}"))));
    }

    [Fact]
    public async Task A_backup_ends_well_although_another_runs_meanwhile()
    {
        await using var site = await Site.StartAsync();
        await FillAsync(site);
        using var other = new MemoryTarget();
        using var slow = new MemoryTarget();
        await BackUpAsync(slow);
        await site.Client.OverwriteAsync("k1", "before"u8.ToArray());
        Task<BackupReport>? rival = null;
        slow.OnOpen = folder => folder == TargetLayout.Parts ? rival ??= RivalAsync() : Task.CompletedTask;

        var first = await BackUpAsync(slow);

        Assert.Equal((200, 201), (first.Backup.Records, (await rival!).Backup.Records));

        Task<BackupReport> BackUpAsync(MemoryTarget target) =>
            new ClusterBackup(site.Admin, site.Contact, target, Long, isPartial: false, null, default).RunAsync();

        async Task<BackupReport> RivalAsync()
        {
            await Task.Yield();
            await site.PutAsync("default", "later", "v");
            return await BackUpAsync(other);
        }
    }

    [Fact]
    public async Task Without_two_nodes_the_rest_is_stored_for_a_restore_by_name_and_such_backups_do_not_pile_up()
    {
        await using var site = await Site.StartAsync(3);
        await site.PlantAsync(new(StorageKey.Of("k")), Value("apple", 9), N1, N2, N3);
        var complete = await site.BackUpAsync();
        await site.PlantAsync(new(StorageKey.Of("later")), Value("pear", 9), N1, N2);
        foreach (var node in (NodeId[])[N2, N3]) site.Store(node).SnapshotGaps = StoreGaps.OfNewStore;
        var (catalog, name) = (new BackupCatalog(site.Target), "");
        for (var night = 0; night < 5; night++)
        {
            var failure = await Assert.ThrowsAsync<BackupException>(() => site.BackUpAsync());
            Assert.Contains("may lack writes that only n2, n3 held.", failure.Message, StringComparison.Ordinal);
            name = failure.StoredBackup!;
        }

        var stored = await catalog.ReadAsync(name, default);
        Assert.Equal((3, true, "n2 n3"), (stored.Form, stored.MayLackWrites, string.Join(' ', stored.Doubts.Single().Nodes)));
        Assert.Equal([complete.Name], await catalog.NamesAsync(default));
        Assert.Equal(4, (await catalog.NamesWithDoubtsAsync(default)).Count);
        await using var copy = await Site.StartAsync();
        await new ClusterRestore(copy.Admin, copy.Contact, site.Target, Long, merges: false, null, default).RunAsync(name);
        Assert.Equal("pear", await copy.GetAsync("default", "later"));
    }

    [Fact]
    public async Task Only_a_complete_backup_resets_the_age()
    {
        await using var site = await Site.StartAsync();
        site.Store(N1).SnapshotGaps = StoreGaps.OfNewStore;
        await Assert.ThrowsAsync<BackupException>(() => site.BackUpAsync());
        await site.BackUpAsync(isPartial: true);
        Assert.Null(await site.Admin.BackupAgeAsync(site.Contact, Long));

        site.Store(N1).SnapshotGaps = StoreGaps.None;
        var began = DateTimeOffset.UtcNow;
        Assert.Empty((await site.BackUpAsync()).Warnings);
        var age = await site.Admin.BackupAgeAsync(site.Contact, Long);
        Assert.InRange(age!.Value, TimeSpan.Zero, DateTimeOffset.UtcNow - began + TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task A_restore_of_one_bucket_reads_each_part_once()
    {
        await using var site = await Site.StartAsync();
        var (target, opened) = (new MemoryTarget(), 0);
        site.Target = target;
        await FillAsync(site);
        await site.PutAsync("shop", "cart", "apple", "pear");
        var parts = (await site.BackUpAsync()).Backup.Parts.Count;
        target.OnOpen = folder => Task.FromResult(folder == TargetLayout.Parts ? Interlocked.Increment(ref opened) : 0);

        await site.RestoreAsync(site, new RestoreOptions { Bucket = "shop", Into = "copy" });

        Assert.Equal((parts, "apple pear"), (opened, await site.GetAsync("copy", "cart")));
    }

    private static Task FillAsync(Site site) => Task.WhenAll(Enumerable.Range(0, 200)
        .Select(i => site.Client.PutAsync($"k{i}", Encoding.UTF8.GetBytes($"{i}"), DynamoContext.None)));
}
