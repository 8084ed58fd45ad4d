using Akka.Configuration;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Tests;

/// <summary>Repairs of a journal whose snapshots are not in the default snapshot store.</summary>
public sealed class SecondJournalTests(SharedCluster cluster) : PluginTest(cluster, otherPlugins: NewPlugins())
{
    private const string JournalId = "akka.persistence.journal.second";
    private const string SnapshotStoreId = "billing.snapshots";

    private Backend Second => Backends.Of(Sys).Named(JournalId);

    private Backend First => Backends.Of(Sys).Named(DynamoPersistence.JournalId);

    private DynamoJournalAdmin Admin => new(Sys, JournalId);

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task A_repair_refuses_if_the_default_store_and_the_journal_s_bucket_disagree(long inDefaultStore)
    {
        await WriteAndPurgeAsync(Second);
        if (inDefaultStore > 0) await SaveSnapshotAsync(First, inDefaultStore);

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => Admin.RepairAsync(new()));

        Assert.Contains(nameof(DynamoRepairOptions.SnapshotPluginId), refusal.Message, StringComparison.Ordinal);
        Assert.Equal([3], await ReplayAfterSnapshotAsync(Second));
    }

    [Fact]
    public async Task A_repair_trusts_the_store_that_it_is_given()
    {
        await WriteAndPurgeAsync(Second);

        var ofOwnStore = await Admin.RepairAsync(new() { SnapshotPluginId = SnapshotStoreId });
        var ofDefaultStore = await Admin.RepairAsync(
            new() { SnapshotPluginId = DynamoPersistence.SnapshotStoreId, DryRun = true });

        Assert.Empty(ofOwnStore.Actors);
        Assert.Equal(0, Assert.Single(ofDefaultStore.Actors).KeptTo);
        Assert.Equal([3], await ReplayAfterSnapshotAsync(Second));
    }

    [Fact]
    public async Task A_repair_of_the_default_journal_refuses_if_another_store_has_the_snapshot()
    {
        await WriteAsync(First);
        await SaveSnapshotAsync(Second, 2);
        var lost = First.Records.Layout.KeyOf(Id, first: 1, epoch: 1);
        await First.Records.DeleteAsync(lost, (await First.Records.GetAsync(lost)).Context);
        var admin = new DynamoJournalAdmin(Sys);

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => admin.RepairAsync(new()));

        Assert.Contains($"'{SnapshotStoreId}' has number 2", refusal.Message, StringComparison.Ordinal);
        Assert.Equal([3], await ReplayAfterSnapshotAsync(First));
    }

    [Fact]
    public async Task A_store_without_a_snapshot_of_the_id_does_not_stop_a_repair()
    {
        await WriteAndPurgeAsync(First);

        var report = await new DynamoJournalAdmin(Sys).RepairAsync(new());

        Assert.Empty(report.Actors);
        Assert.Empty(report.Failures);
    }

    private static string NewPlugins() => $$"""
        {{JournalId}} { class = "Dynamo.Persistence.DynamoJournal, Dynamo.Persistence", bucket = b{{Guid.NewGuid():n}} }
        {{SnapshotStoreId}} {
          class = "Dynamo.Persistence.DynamoSnapshotStore, Dynamo.Persistence"
          journal = "{{JournalId}}"
        }
        """;

    private static Task SaveSnapshotAsync(Backend store, long sequenceNr) =>
        store.Snapshots.SaveAsync(Id, new(sequenceNr, store.Records.UtcTicks), new(1, "", [1]), default);

    private static async Task WriteAsync(Backend journal)
    {
        for (var number = 1; number <= 3; number++)
        {
            var events = new EventList("w", [new(number, journal.Records.UtcTicks, "", new(1, "", [1]), [])]);
            await journal.Writers.AppendAsync(Id, "w", [new(number, number, events.Encode())], default);
        }
    }

    // Three events, of which a snapshot has replaced the first two.
    private static async Task WriteAndPurgeAsync(Backend journal)
    {
        await WriteAsync(journal);
        await SaveSnapshotAsync(journal, 2);
        await journal.Deletions.DeleteEventsAsync(Id, 2, Task.CompletedTask);
        await journal.Purger.PurgeEventsAsync(journal.LogOf(Id), 2);
    }

    private static async Task<List<long>> ReplayAfterSnapshotAsync(Backend journal)
    {
        var batches = await journal.LogOf(Id).ReplayAsync(new(3), 3).SelectMany(page => page.Batches).ToListAsync();
        return [.. batches.SelectMany(batch => EventList.Of(Id, batch).Events).Select(stored => stored.SequenceNr)];
    }
}
