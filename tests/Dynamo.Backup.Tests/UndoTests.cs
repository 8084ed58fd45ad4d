using System.Text;
using Dynamo.Backup.Format;
using Dynamo.Backup.Points;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Targets;
using Dynamo.Backup.Undo;
using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Core.Buckets;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using static Dynamo.Tests.Support.Given;

namespace Dynamo.Backup.Tests;

[Trait("Level", "Gate")]
public sealed class UndoTests
{
    [Theory]
    [InlineData("siblings")]
    [InlineData("last-write-wins")]
    [InlineData("linearizable")]
    public async Task A_mistake_is_undone_and_later_writes_stay(string mode)
    {
        await using var site = await Site.StartAsync(3, "dynamo.bucket.w = 3");
        if (mode == "linearizable") await site.Admin.SetLinearizableAsync(site.Contact, "shop", isLinearizable: true, Long);
        if (mode == "last-write-wins") await site.SetAsync("shop", BucketOptions.Default with { Conflicts = ConflictMode.LastWriteWins });
        string[] keys = ["changed", "deleted", "edited", "confirmed", "added", "untouched"];
        await SetAsync(site, "good", "changed", "deleted", "edited", "confirmed", "untouched");
        var from = await site.BackUpAsync();
        await SetAsync(site, "bad", "changed", "edited", "confirmed", "added");
        await site.Client.RemoveAsync(new("deleted", "shop"));
        var until = await site.BackUpAsync();
        await SetAsync(site, "later", "edited");
        await SetAsync(site, "bad", "confirmed");

        Assert.Equal("2 Reverted, 1 Deleted, 2 ChangedAgain", await UndoAsync(site, from, until, isDryRun: true));
        Assert.Equal("bad,,later,bad,bad,good", await ValuesAsync());
        Assert.Equal("2 Reverted, 1 Deleted, 2 ChangedAgain", await UndoAsync(site, from, until));
        Assert.Equal("3 AsBefore, 2 ChangedAgain", await UndoAsync(site, from, until));
        Assert.Equal("good,good,later,bad,,good", await ValuesAsync());
        await SetAsync(site, "next", keys);
        Assert.Equal("next,next,next,next,next,next", await ValuesAsync());

        async Task<string> ValuesAsync() => string.Join(',', await Task.WhenAll(keys.Select(key => site.GetAsync("shop", key))));
    }

    [Fact]
    public async Task Siblings_data_types_and_expiry_times_return()
    {
        await using var site = await Site.StartAsync(3, "dynamo.bucket.w = 3");
        await site.PutAsync("shop", "cart", "apple", "pear");
        await site.Client.OverwriteAsync(new("page", "shop"), new byte[1], new(Ttl: TimeSpan.FromHours(1)));
        await site.Client.ApplyAsync(new("likes", "shop"), DynamoUpdate.Increment(5));
        var from = await site.BackUpAsync();
        await SetAsync(site, "bad", "cart");
        await site.Client.OverwriteAsync(new("page", "shop"), new byte[1]);
        await site.Client.ApplyAsync(new("likes", "shop"), DynamoUpdate.Increment(100));

        Assert.Equal("3 Reverted", await UndoAsync(site, from, await site.BackUpAsync()));

        Assert.Equal("apple pear", await site.GetAsync("shop", "cart"));
        Assert.InRange((await site.Client.GetAsync(new("page", "shop"))).Metadata.Single().Ttl!.Value.TotalMinutes, 50, 60);
        Assert.Equal(6, (await site.Client.ApplyAsync(new("likes", "shop"), DynamoUpdate.Increment())).Counter);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_mistaken_write_that_only_a_hint_holds_does_not_return(bool isNewKey)
    {
        var before = isNewKey ? VersionSet.Empty : Value("good", 1);
        var hinted = before.Put(new(before.Clock, "bad"u8.ToArray(), false, WriteId: 9, TimestampMs: 5), new(new(new(77), 1), 1));

        var undone = KeyUndo.Of(new(StorageKey.Of("k"), before, hinted), live: before, run: 3, nowMs: 0).Write!;

        Assert.All(Enum.GetValues<ConflictMode>(), mode =>
            Assert.True(KeyUndo.AreAlike(before, before.Merge(undone, mode).Merge(hinted, mode), nowMs: 0)));
    }

    [Fact]
    public void A_later_write_of_a_linearizable_key_is_kept_although_it_has_expired()
    {
        var (before, tenure) = (Value("good", 1), new Tenure(new(77), 1));
        var deleted = before.Put(new(before.Clock, default, IsTombstone: true, WriteId: 8, TimestampMs: 0), new(tenure, 1));
        var later = deleted.Put(new(deleted.Clock, "later"u8.ToArray(), false, WriteId: 9, TimestampMs: 0, ExpiresMs: 5), new(tenure, 2));

        var decision = KeyUndo.Of(new(StorageKey.Of("k"), before, deleted), RegisterOperation.Expire(later, 3, nowMs: 9), run: 3, nowMs: 9);

        Assert.Equal(new(UndoOutcome.ChangedAgain, null), decision);
    }

    [Fact]
    public async Task The_backups_of_another_cluster_are_refused()
    {
        await using var staging = await Site.StartAsync(hocon: "dynamo.cluster.name = staging");
        await using var production = await Site.StartAsync();
        await SetAsync(staging, "test", "k");
        var from = await staging.BackUpAsync();
        await staging.Client.RemoveAsync(new("k", "shop"));
        var until = await staging.BackUpAsync();
        production.Target = BackupTargets.Open(staging.Folder);

        var refusal = await Assert.ThrowsAsync<BackupException>(() => UndoAsync(production, from, until));

        Assert.Contains("is of 'staging'", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("wallets", "w", null, "wallets", "the documents of ledgers")]
    [InlineData("wallets", "w", null, "shop", "the lines of the ledger of wallets/w")]
    [InlineData("wallets", "job", "fence", "wallets", "leases")]
    [InlineData("shop", "events 0 a", "head", "shop", "the journal")]
    public async Task A_bucket_whose_keys_depend_on_each_other_is_refused(
        string bucket, string key, string? sort, string undone, string said)
    {
        await using var site = await Site.StartAsync(3);
        await site.Admin.SetLinearizableAsync(site.Contact, "wallets", isLinearizable: true, Long);
        var from = await site.BackUpAsync();
        var document = (sort is null ? """{"log":{"ledger":"shop/wallets/w","count":1,"pending":[]}}"""u8 : "7"u8).ToArray();
        await site.Client.OverwriteAsync(sort is null ? new(key, bucket) : new(key, bucket) { Sort = sort }, document);
        var until = await site.BackUpAsync();

        var refusal = await Assert.ThrowsAsync<BackupException>(() => UndoAsync(site, from, until, undone));

        Assert.Contains($"holds {said}", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_damaged_backup_or_a_wrong_order_undoes_nothing()
    {
        await using var site = await Site.StartAsync();
        await SetAsync(site, "good", [.. Enumerable.Range(0, 40).Select(i => $"k{i}")]);
        var from = await site.BackUpAsync();
        await SetAsync(site, "bad", [.. Enumerable.Range(0, 40).Select(i => $"k{i}")]);
        var until = await site.BackUpAsync();
        File.Delete(Path.Combine(site.Folder, BackupCatalog.Parts, from.Backup.Parts[^1].Hash));

        Assert.Contains("is not older", (await Assert.ThrowsAsync<BackupException>(() => UndoAsync(site, until, from))).Message);
        Assert.StartsWith("nothing was undone", (await Assert.ThrowsAsync<BackupException>(() => UndoAsync(site, from, until))).Message);
        for (var i = 0; i < 40; i++) Assert.Equal("bad", await site.GetAsync("shop", $"k{i}"));
    }

    [Fact]
    public async Task A_time_is_rounded_to_a_backup_that_lies_wholly_on_its_side()
    {
        await using var site = await Site.StartAsync();
        var (first, second) = (await site.BackUpAsync(), await site.BackUpAsync());
        var start = DateTimeOffset.UnixEpoch;
        (string, Manifest)[] all =
        [
            ("old", first.Backup with { Span = null }), ("a", Between(10, 20)), ("partial", Between(24, 26) with { MayLackWrites = true }),
            ("b", Between(30, 40)),
        ];
        var timeline = new Timeline(new(site.Target, default), all);

        Assert.InRange(second.Backup.Span!.Began, first.Backup.Span!.Began, second.Backup.Span.Ended);
        Assert.Equal(["a", "a", "b"], await Task.WhenAll(new[] { 20, 39, 40 }.Select(at => timeline.EndedByAsync(start.AddSeconds(at)))));
        Assert.Equal(["a", "b", "b"], await Task.WhenAll(new[] { 10, 11, 30 }.Select(at => timeline.BegunFromAsync(start.AddSeconds(at)))));
        Assert.Contains("The next is a",
            (await Assert.ThrowsAsync<BackupException>(() => timeline.EndedByAsync(start.AddSeconds(19)))).Message);
        Assert.Contains("before it is b",
            (await Assert.ThrowsAsync<BackupException>(() => timeline.BegunFromAsync(start.AddSeconds(31)))).Message);

        Manifest Between(int began, int ended) => first.Backup with { Span = new(start.AddSeconds(began), start.AddSeconds(ended)) };
    }

    [Fact]
    public async Task Pruning_by_age_keeps_the_backup_that_reaches_back_that_far()
    {
        await using var site = await Site.StartAsync();
        var (newest, catalog) = ((await site.BackUpAsync()).Backup, new BackupCatalog(site.Target));
        var names = new List<string>();
        foreach (var days in new[] { 20, 9, 6 })
            names.Add(await catalog.WriteAsync(newest with { Taken = newest.Taken.AddDays(-days), Span = null }, default));

        var removal = await new OldBackups(site.Target, default) { KeepsFor = TimeSpan.FromDays(7) }.RemoveAsync(newest.Cluster, keep: 1);

        Assert.Equal([names[0]], removal!.Backups);
    }

    private static Task SetAsync(Site site, string value, params string[] keys) =>
        Task.WhenAll(keys.Select(key => site.Client.OverwriteAsync(new(key, "shop"), Encoding.UTF8.GetBytes(value))));

    private static async Task<string> UndoAsync(
        Site site, BackupReport from, BackupReport until, string bucket = "shop", bool isDryRun = false)
    {
        var report = await new ClusterUndo(site.Admin, site.Contact, site.Target, Long, null, default)
            .RunAsync(from.Name, until.Name, new RestoreOptions { Bucket = bucket, IsDryRun = isDryRun });
        return string.Join(", ", report.Keys.Where(keys => keys.Value.Count > 0).Select(keys => $"{keys.Value.Count} {keys.Key}"));
    }
}
