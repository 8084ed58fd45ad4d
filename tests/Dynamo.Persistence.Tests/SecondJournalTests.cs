using Akka.Configuration;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Tests;

/// <summary>Repairs of a journal whose snapshots are not in the default snapshot store.</summary>
public sealed class SecondJournalTests(SharedCluster cluster) : PluginTest(cluster, otherPlugins: NewPlugins())
{
    private const string JournalId = "akka.persistence.journal.second";
    private const string SnapshotStoreId = "akka.persistence.snapshot-store.second";

    private Backend Second => Backends.Of(Sys).Named(JournalId);

    private DynamoJournalAdmin Admin => new(Sys, JournalId);

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public async Task A_repair_refuses_if_the_default_store_and_the_journal_s_bucket_disagree(long inDefaultStore)
    {
        await WriteAndPurgeAsync();
        var defaultStore = Backends.Of(Sys).Named(DynamoPersistence.JournalId);
        if (inDefaultStore > 0) await SaveSnapshotAsync(defaultStore, inDefaultStore);

        var refusal = await Assert.ThrowsAsync<ConfigurationException>(() => Admin.RepairAsync(new()));

        Assert.Contains(nameof(DynamoRepairOptions.SnapshotPluginId), refusal.Message, StringComparison.Ordinal);
        Assert.Equal([3], await ReplayAfterSnapshotAsync());
    }

    [Fact]
    public async Task A_repair_trusts_the_store_that_it_is_given()
    {
        await WriteAndPurgeAsync();

        var ofOwnStore = await Admin.RepairAsync(new() { SnapshotPluginId = SnapshotStoreId });
        var ofDefaultStore = await Admin.RepairAsync(
            new() { SnapshotPluginId = DynamoPersistence.SnapshotStoreId, DryRun = true });

        Assert.Empty(ofOwnStore.Actors);
        Assert.Equal(0, Assert.Single(ofDefaultStore.Actors).KeptTo);
        Assert.Equal([3], await ReplayAfterSnapshotAsync());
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

    // Three events, of which a snapshot has replaced the first two.
    private async Task WriteAndPurgeAsync()
    {
        for (var number = 1; number <= 3; number++)
        {
            var events = new EventList("w", [new(number, Second.Records.UtcTicks, "", new(1, "", [1]), [])]);
            await Second.Writers.AppendAsync(Id, "w", [new(number, number, events.Encode())], default);
        }
        await SaveSnapshotAsync(Second, 2);
        await Second.Deletions.DeleteEventsAsync(Id, 2, Task.CompletedTask);
        await Second.Purger.PurgeEventsAsync(Second.LogOf(Id), 2);
    }

    private async Task<List<long>> ReplayAfterSnapshotAsync()
    {
        var batches = await Second.LogOf(Id).ReplayAsync(new(3), 3).SelectMany(page => page.Batches).ToListAsync();
        return [.. batches.SelectMany(batch => EventList.Of(Id, batch).Events).Select(stored => stored.SequenceNr)];
    }
}
