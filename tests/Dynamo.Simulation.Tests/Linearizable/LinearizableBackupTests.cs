using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Tests;
using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Core.Linearizable;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;
using static Dynamo.Simulation.Tests.Linearizable.LinearizableStage;

namespace Dynamo.Simulation.Tests.Linearizable;

/// <summary>Backups and restores of a linearizable bucket.</summary>
public sealed class LinearizableBackupTests
{
    [Fact]
    public void A_backup_has_only_chosen_values_and_a_new_cluster_gets_the_option() => Run(stage =>
    {
        using var target = new MemoryTarget();
        stage.Claim("ann", "1");
        stage.Abandon("bob", "2");
        stage.Pass(2);

        var backup = stage.BackUp(target);

        Assert.Equal(Manifest.LinearizableForm, backup.Backup.Form);
        var saved = stage.Await(
            new BackupRecords(target, backup.Backup, new()).ReadAsync(_ => { }, default).ToListAsync().AsTask());
        Assert.Equal(0, Assert.Single(saved).Set.Promised());
        var rebuilt = new LinearizableStage(
            new SimCluster(stage.Cluster.World, new(Nodes: 3, Partitions: 4) { Site = "new" }));
        Assert.Equal(1, rebuilt.Await(rebuilt.RestoreAsync(target, backup)).Outcomes[RestoreOutcome.Restored]);
        Assert.True(rebuilt.IsOn);
        Assert.Equal("1", rebuilt.TextOf("ann"));
        rebuilt.Fails<DynamoConditionException>(rebuilt.ClaimAsync("ann", "3"));
    }, options: new(Nodes: 3, Partitions: 4, Overrides: "dynamo.clock.max-skew = 20s\n"));

    [Fact]
    public void A_merge_neither_revives_a_key_nor_adds_a_sibling() => Run(stage =>
    {
        using var target = new MemoryTarget();
        foreach (var name in (string[])["kept", "deleted", "claimed-again"]) stage.Claim(name, "old");
        var backup = stage.BackUp(target);
        stage.Await(stage.Client.RemoveAsync(KeyOf("claimed-again")));
        Assert.True(stage.Cluster.World.RunUntil(
            () => stage.RecordsOf("claimed-again").All(record => record.IsEmpty), TimeSpan.FromMinutes(2)));
        stage.Claim("claimed-again", "new");
        stage.Await(stage.Client.RemoveAsync(KeyOf("deleted")));

        var outcomes = stage.Await(stage.RestoreAsync(target, backup)).Outcomes;

        Assert.Equal(
            ["old", "", "new"], (string[])[stage.TextOf("kept"), stage.TextOf("deleted"), stage.TextOf("claimed-again")]);
        Assert.Equal(
            [RestoreOutcome.Present, RestoreOutcome.LostToValue, RestoreOutcome.LostToDelete],
            outcomes.Where(count => count.Value == 1).Select(count => count.Key).Order());
    });

    [Fact]
    public void An_expiry_is_no_newer_write_and_concurrent_writes_are_named() => Run(stage =>
    {
        using var target = new MemoryTarget();
        var ttl = TimeSpan.FromSeconds(3);
        var reserved = stage.Claim("confirmed", "reserved", ttl);
        stage.Claim("lapsed", "reserved", ttl);
        var first = stage.BackUp(target);
        stage.Await(stage.Client.PutIfUnchangedAsync(KeyOf("confirmed"), Bytes("for good"), reserved.Context));
        stage.Claim("taken", "old");
        stage.Claim("freed", "old");
        var second = stage.BackUp(target);
        var rebuilt = RebuildOf(stage);
        rebuilt.Await(rebuilt.RestoreAsync(target, first));
        rebuilt.Claim("taken", "new");
        rebuilt.Claim("freed", "new");
        rebuilt.Await(rebuilt.Client.RemoveAsync(KeyOf("freed")));
        rebuilt.Pass(ttl.TotalSeconds);
        Assert.Equal(["", ""], (string[])[rebuilt.TextOf("confirmed"), rebuilt.TextOf("lapsed")]);

        var forecast = rebuilt.Await(rebuilt.RestoreAsync(target, second, new() { IsDryRun = true }));
        var report = rebuilt.Await(rebuilt.RestoreAsync(target, second));

        Assert.Equal(["for good", "", "new", ""], ((string[])["confirmed", "lapsed", "taken", "freed"]).Select(
            name => rebuilt.TextOf(name)));
        Assert.All([forecast, report], told =>
        {
            Assert.Equal("1 Restored, 2 LostToValue, 1 Expired", OutcomesOf(told));
            Assert.Equal(2, told.Concurrent);
            Assert.Equal([KeyOf("freed"), KeyOf("taken")], told.ConcurrentKeys);
        });
        rebuilt.Await(rebuilt.RestoreAsync(target, second, new() { Bucket = Bucket, Into = "copy" }));
        Assert.Equal("old", rebuilt.TextOf("taken", "copy"));
    });

    [Fact]
    public void An_adopted_expiry_replaces_the_value_although_the_key_has_seen_a_later_expiry()
    {
        var writer = new Tenure(new StoreId(1), 1);
        var first = Renewed(VersionSet.Empty);
        var second = Renewed(first);
        var expired = RegisterOperation.Expire(first, ballot: 90, nowMs: 9);
        var live = new RegisterOperation.Adopt(second).Apply(expired, default);
        var adoption = new RegisterOperation.Adopt(RegisterOperation.Expire(Renewed(second), ballot: 50, nowMs: 5));

        var next = adoption.Apply(live, default);

        Assert.Equal(second.Siblings, live.Siblings.AsEnumerable());
        Assert.Null(adoption.WhyNot(live));
        Assert.True(Assert.Single(live.Merge(next).Siblings).IsTombstone);
        Assert.False(adoption.Changes(next));

        VersionSet Renewed(VersionSet set) => set.Put(
            new Write(set.Clock, Bytes("v"), IsTombstone: false, WriteId: 0, TimestampMs: 7, ExpiresMs: 1),
            new Dot(writer, set.Clock.CountOf(writer) + 1));
    }

    [Fact]
    public void A_key_with_two_winners_is_restored_with_both_unless_they_do_not_fit_a_round() => Run(stage =>
    {
        using var target = new MemoryTarget();
        var half = new string('x', RegisterOperation.MaxValueBytes / 2);
        stage.Claim("single", "ann");
        ClaimTwice(stage, "double", "ann", "bob");
        ClaimTwice(stage, "large", half, half + "y");
        var backup = stage.BackUp(target);
        Assert.Equal("3 Present", OutcomesOf(stage.Await(stage.RestoreAsync(target, backup))));
        var rebuilt = RebuildOf(stage);
        var restore = new ClusterRestore(
            rebuilt.Admin, rebuilt.Contact, target, LinearizableStage.Timeout, merges: false, null, default);

        var forecast = rebuilt.Await(restore.RunSkippingAsync(backup.Name, new() { IsDryRun = true }));
        var failure = rebuilt.Fails<BackupException>(restore.RunAsync(backup.Name));

        Assert.Equal(["ann", stage.TextOf("double"), ""], ((string[])["single", "double", "large"]).Select(
            name => rebuilt.TextOf(name)));
        Assert.Contains("names/large", failure.Message);
        Assert.Equal("2 Restored, 1 TooLarge", OutcomesOf(forecast));
        Assert.Equal([KeyOf("large")], forecast.TooLargeKeys);
        rebuilt.Await(rebuilt.Client.PutIfUnchangedAsync(KeyOf("double"), Bytes("ann"), rebuilt.Get("double").Context));
        Assert.Equal("ann", rebuilt.TextOf("double"));
        // The way to the values that the message names.
        rebuilt.Cluster.Finish(rebuilt.SwitchAsync(isOn: false, "copy"));
        rebuilt.Await(rebuilt.RestoreAsync(target, backup, new() { Bucket = Bucket, Into = "copy" }));
        Assert.Equal(2, rebuilt.Await(rebuilt.Client.GetAsync(new("large", "copy"))).Values.Count);
    }, options: new(Nodes: 3, Partitions: 4) { MoveRate = "16MiB" });

    [Fact]
    public void A_restore_of_the_bucket_undoes_a_delete_and_keeps_the_expiry() => Run(stage =>
    {
        using var target = new MemoryTarget();
        stage.Claim("ann", "1", TimeSpan.FromDays(365 * 50));
        stage.Pass(1);
        var expiresMs = stage.RecordsOf("ann")[0].Siblings[0].ExpiresMs;
        var backup = stage.BackUp(target);
        stage.Await(stage.Client.RemoveAsync(KeyOf("ann")));

        stage.Await(stage.RestoreAsync(target, backup, new() { Bucket = Bucket }));

        Assert.Equal("1", stage.TextOf("ann"));
        Assert.Equal(expiresMs, stage.RecordsOf("ann")[0].Siblings[0].ExpiresMs);
    });

    [Fact]
    public void The_destination_s_option_decides_and_siblings_are_refused_before_any_write() => Run(stage =>
    {
        using var target = new MemoryTarget();
        stage.Await(stage.Client.PutAsync(new("ann", "plain"), Bytes("1"), DynamoContext.None));
        var single = stage.BackUp(target);
        stage.Await(stage.Client.PutAsync(new("bob", "plain"), Bytes("1"), DynamoContext.None));
        stage.Await(stage.Client.PutAsync(new("bob", "plain"), Bytes("2"), DynamoContext.None));
        var into = new RestoreOptions { Bucket = "plain", Into = Bucket };

        Assert.Contains(
            "2 siblings", stage.Fails<BackupException>(stage.RestoreAsync(target, stage.BackUp(target), into)).Message);
        Assert.Empty(stage.List());

        stage.Await(stage.RestoreAsync(target, single, into));
        Assert.Equal("1", stage.TextOf("ann"));
    });

    [Fact]
    public void A_restore_that_cannot_set_the_option_writes_nothing_until_the_option_is_turned_off() => Run(stage =>
    {
        using var target = new MemoryTarget();
        stage.Claim("ann", "1");
        stage.Await(stage.Client.PutAsync(new("bob", "plain"), Bytes("2"), DynamoContext.None));
        var backup = stage.BackUp(target);
        var into = new RestoreOptions { Bucket = Bucket, Into = "plain" };

        Assert.Contains("--linearizable off", stage.Fails<BackupException>(stage.RestoreAsync(target, backup, into)).Message);
        Assert.Equal("", stage.TextOf("ann", "plain"));

        stage.Cluster.Finish(stage.SwitchAsync(isOn: false, "plain"));
        stage.Await(stage.RestoreAsync(target, backup, into));
        Assert.Equal("1", stage.TextOf("ann", "plain"));
    });

    private static LinearizableStage RebuildOf(LinearizableStage lost) =>
        new(new SimCluster(lost.Cluster.World, new(Nodes: 3, Partitions: 4) { Site = "new", MoveRate = "16MiB" }));

    private static string OutcomesOf(RestoreReport report) => string.Join(
        ", ", report.Outcomes.Where(count => count.Value > 0).Select(count => $"{count.Value} {count.Key}"));

    // The second value is that of a node which has lost the option with its disk, and has taken an ordinary put.
    private static void ClaimTwice(LinearizableStage stage, string name, string first, string second)
    {
        stage.Claim(name, first);
        var put = new Write(CausalContext.Empty, Bytes(second), IsTombstone: false, WriteId: 1, TimestampMs: 0);
        var set = VersionSet.Of(put, new Dot(new Tenure(new StoreId(1), 1), 1));
        var merge = new MergeIn(new(KeyOf(name).ToStorageKey()), set, ConflictMode.Siblings);
        foreach (var node in stage.PrimariesOf(name)) stage.Await(node.Engine!.WriteAsync([merge]));
        Assert.Equal(2, stage.Get(name).Values.Count);
    }
}
