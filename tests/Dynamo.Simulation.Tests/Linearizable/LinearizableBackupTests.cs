using Dynamo.Backup;
using Dynamo.Backup.Format;
using Dynamo.Backup.Restore;
using Dynamo.Backup.Tests;
using Dynamo.Client;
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
    public void An_older_program_is_refused_a_snapshot() => Run(stage =>
    {
        var node = stage.Cluster.State.Members.Values.First();

        var refusal = stage.Fails<DynamoBadRequestException>(stage.Admin.Nodes.AskAsync<SnapshotState>(
            node, NodePaths.Snapshots, new TakeSnapshot(1, 4) { KnowsItems = true }, LinearizableStage.Timeout, default));

        Assert.Contains("needs a program of 0.11.0", refusal.Message);
    });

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
    public void A_restore_of_the_bucket_undoes_a_delete_and_keeps_the_expiry() => Run(stage =>
    {
        using var target = new MemoryTarget();
        stage.Claim("ann", "1", TimeSpan.FromDays(365 * 50));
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
}
