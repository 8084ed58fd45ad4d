using Akka.Configuration;
using Dynamo.Client;
using Dynamo.Persistence.Format;

namespace Dynamo.Persistence.Tests;

/// <summary>Repairs of a journal whose default snapshot store has another bucket.</summary>
public sealed class SnapshotBucketTests(SharedCluster cluster) : PluginTest(cluster, otherPlugins: NewPlugins())
{
    private const string JournalId = "akka.persistence.journal.events";
    private const string SecondJournalId = "billing.journal";

    private Backend Journal => Backends.Of(Sys).Named(JournalId);

    private Backend Store => Backends.Of(Sys).Named(DynamoPersistence.JournalId);

    private DynamoJournalAdmin Admin => new(Sys, JournalId);

    [Fact]
    public async Task A_repair_counts_the_snapshots_of_a_bucket_without_a_log_of_the_id()
    {
        await WriteWithHoleAsync("plain");
        await WriteWithHoleAsync("saved");
        await SaveSnapshotAsync("saved", 2);

        var report = await Admin.RepairAsync(new());

        Assert.Equal([("plain", 1), ("saved", 3)], report.Actors.Select(actor => (actor.PersistenceId, actor.KeptTo)));
        Assert.Empty(report.Failures);
    }

    [Theory]
    [InlineData("entry")]
    [InlineData("head")]
    public async Task A_repair_changes_no_id_if_the_store_s_bucket_has_a_log_of_one(string trace)
    {
        await WriteWithHoleAsync("plain");
        await WriteWithHoleAsync("saved");
        await SaveSnapshotAsync("saved", 2);
        var log = Store.LogOf("saved");
        await (trace == "entry" ? log.RegisterAsync() : log.PutHeadAsync(Head.Empty, default));

        await Assert.ThrowsAsync<ConfigurationException>(() => Admin.RepairAsync(new()));

        var left = await Admin.RepairAsync(new() { SnapshotPluginId = DynamoPersistence.SnapshotStoreId, DryRun = true });
        Assert.Equal(["plain", "saved"], left.Actors.Select(actor => actor.PersistenceId));
    }

    // The other actor's snapshot is in the default store. This one has none, so its first event is healthy state.
    [Fact]
    public async Task A_repair_refuses_a_snapshot_that_may_be_of_another_journal_s_actor()
    {
        await WriteWithHoleAsync("twin");
        await Backends.Of(Sys).Named(SecondJournalId).LogOf("twin").RegisterAsync();
        await SaveSnapshotAsync("twin", 2);

        await Assert.ThrowsAsync<ConfigurationException>(() => Admin.RepairAsync(new()));

        var left = await Admin.RepairAsync(new() { SnapshotSequenceNrOf = _ => Task.FromResult(0L), DryRun = true });
        Assert.Equal(1, Assert.Single(left.Actors).KeptTo);
    }

    // A dry run does not rebuild a lost head, so it finds no hole in that log.
    [Fact]
    public async Task A_refusal_that_comes_after_a_change_is_in_the_report()
    {
        await WriteWithHoleAsync("plain");
        await WriteWithHoleAsync("saved");
        await SaveSnapshotAsync("saved", 2);
        await Store.LogOf("saved").RegisterAsync();
        await LoseAsync(Journal.Records.Layout.HeadOf("saved"));

        var report = await Admin.RepairAsync(new());

        Assert.Equal("plain", Assert.Single(report.Actors).PersistenceId);
        Assert.IsType<ConfigurationException>(report.Failures["saved"]);
    }

    private static string NewPlugins() => $$"""
        {{JournalId}} { class = "Dynamo.Persistence.DynamoJournal, Dynamo.Persistence", bucket = b{{Guid.NewGuid():n}} }
        {{SecondJournalId}} { class = "Dynamo.Persistence.DynamoJournal, Dynamo.Persistence", bucket = b{{Guid.NewGuid():n}} }
        """;

    private Task SaveSnapshotAsync(string id, long sequenceNr) =>
        Store.Snapshots.SaveAsync(id, new(sequenceNr, Store.Records.UtcTicks), new(1, "", [1]), default);

    // Three events, of which the second is lost.
    private async Task WriteWithHoleAsync(string id)
    {
        for (var number = 1; number <= 3; number++)
        {
            var events = new EventList("w", [new(number, Journal.Records.UtcTicks, "", new(1, "", [1]), [])]);
            await Journal.Writers.AppendAsync(id, "w", [new(number, number, events.Encode())], default);
        }
        await LoseAsync(Journal.Records.Layout.KeyOf(id, first: 2, epoch: 1));
    }

    private async Task LoseAsync(DynamoKey key) =>
        await Journal.Records.DeleteAsync(key, (await Journal.Records.GetAsync(key)).Context);
}
