using Dynamo.Backup.Format;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using static Dynamo.Tests.Support.Given;

namespace Dynamo.Backup.Tests;

/// <summary>A backup holds every acknowledged write, or fails. N = 3, W = 2.</summary>
[Trait("Level", "Gate")]
public sealed class CompletenessTests
{
    private static readonly StorageKey Key = StorageKey.Of("cart");

    [Fact]
    public async Task Trusted_parts_are_not_read_back_but_missing_ones_are_written()
    {
        await using var site = await Site.StartAsync();
        await site.PlantAsync(new(Key), Value("apple", 9), N1);
        var part = Path.Combine(site.Folder, BackupCatalog.Parts, (await site.BackUpAsync()).Backup.Parts.Single().Hash);

        await File.WriteAllTextAsync(part, "damaged");
        Assert.Equal(0, (await site.BackUpAsync(trustsParts: true)).NewParts);
        Assert.Equal(1, (await site.BackUpAsync()).NewParts);
        File.Delete(part);
        Assert.Equal(1, (await site.BackUpAsync(trustsParts: true)).NewParts);
    }

    [Fact]
    public async Task Damage_on_W_replicas_fails_a_backup_and_a_partial_one_displaces_none()
    {
        await using var site = await Site.StartAsync(3);
        await site.PlantAsync(new(Key), Value("apple", 9), N1, N2);
        site.Store(N1).Damage(Key);
        var complete = await site.BackUpAsync();
        Assert.Equal((1, false), (complete.Backup.Records, complete.Backup.MayLackWrites));

        site.Store(N2).Damage(Key);
        Assert.Contains("n2 is damaged", await FailureAsync(site));
        var partial = await site.BackUpAsync(isPartial: true);
        Assert.True(partial.Backup.MayLackWrites);
        await new OldBackups(site.Target, default).RemoveAsync(partial.Backup.Cluster, 1, partial.Name);
        Assert.Contains(complete.Name, await new BackupCatalog(site.Target).NamesAsync(default));
    }

    [Fact]
    public async Task A_refilling_replica_neither_counts_nor_contributes()
    {
        await using var site = await Site.StartAsync(3);
        // N2 lost the delete of this key, and the other replicas have reaped the tombstone.
        await site.PlantAsync(new(Key), Value("deleted", 9), N2);
        site.Store(N2).SnapshotGaps = StoreGaps.None.Open(Key.Token, Key.Token);
        Assert.Equal(0, (await site.BackUpAsync()).Backup.Records);
        site.Store(N3).SnapshotGaps = StoreGaps.OfNewStore;
        Assert.Contains(": 1 partitions may lack", await FailureAsync(site));
    }

    [Fact]
    public async Task A_partition_that_lost_its_only_replica_fails_backups_until_the_loss_is_accepted()
    {
        await using var site = await Site.StartAsync();
        await site.Store(N1).OpenGapAsync(Key.Token, Key.Token);
        await site.AwaitWarningAsync("no complete replica");
        Assert.Contains("n1 has lost data", await FailureAsync(site));
        await site.Cluster.RestartAsync(N1);
        Assert.Contains("n1 has lost data", await FailureAsync(site));
        Assert.Equal(1, await site.AcceptLossesAsync());
        await site.Cluster.RestartAsync(N1);
        Assert.False((await site.BackUpAsync()).Backup.MayLackWrites);
    }

    [Fact]
    public async Task Hints_are_saved_and_damaged_hints_count_as_damage()
    {
        await using var site = await Site.StartAsync(3);
        // The owner refuses the hints, so they stay.
        site.Store(N3).Fail(new StoreException("full"));
        await site.PlantAsync(new(Key, N3), Value("apple", 9), N1, N2);
        Assert.Equal(1, (await site.BackUpAsync()).Backup.Records);
        site.Store(N1).Damage(Key);
        site.Store(N2).Damage(Key);
        Assert.Contains("n2 is damaged", await FailureAsync(site));
    }

    [Fact]
    public async Task Damage_after_the_snapshot_was_hashed_is_noticed()
    {
        await using var site = await Site.StartAsync(2, "dynamo.bucket.w = 1");
        await site.PlantAsync(new(Key), Value("apple", 8), N1);
        await site.PlantAsync(new(Key), Value("pear", 9), N2);
        // The first file is the in-use marker, and the second is the part.
        var files = 0;
        site.Target = new HookedTarget(site.Target, () =>
        {
            if (++files == 2) site.Store(N2).Damage(Key);
        });
        Assert.Contains("announced digest", await FailureAsync(site));
    }

    [Fact]
    public async Task During_a_change_of_N_the_former_replica_is_needed()
    {
        await using var site = await Site.StartAsync(3, "dynamo.transfers.drop-delay = 10m");
        await site.SetAsync("default", Bucket(1, 1, 1));
        await site.PlantAsync(new(Key), Value("apple", 9), N2);
        await site.SetAsync("default", Bucket(3, 2, 2));
        Assert.Equal(1, (await site.BackUpAsync()).Backup.Records);
        site.Store(N2).Damage(Key);
        Assert.Contains("change of N", await FailureAsync(site));
    }

    private static async Task<string> FailureAsync(Site site) =>
        (await Assert.ThrowsAsync<BackupException>(() => site.BackUpAsync())).Message;
}
