using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Dynamo.Client;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Sequencing;

namespace Dynamo.Persistence.Tests;

/// <summary>Repairs, unreadable events and a changed feed, through the plugins and on real nodes.</summary>
[Trait("Level", "Gate")]
public sealed class AdminTests(SharedCluster cluster) : PluginTest(cluster, "sequencer = on"), IAsyncLifetime
{
    private Backend Backend => Backends.Of(Sys).Named(DynamoPersistence.JournalId);

    private DynamoJournalAdmin Admin => new(Sys);

    public Task InitializeAsync() => Cluster.Nodes.SetFeedAsync(Bucket, TimeSpan.FromHours(1));

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task A_repair_keeps_the_snapshot_and_the_unbroken_events_and_reports_the_rest()
    {
        var puppet = Write(Write(Recover("0"), "a"), "b");
        Call<SaveSnapshotSuccess>(puppet, actor => actor.SaveSnapshot("ab"));
        Write(Write(Write(puppet, "c"), "d"), "e");
        Write(Recover("0", id: "whole"), "w");
        await LoseAsync(Backend.Records.Layout.KeyOf(Id, 1, 1), Backend.Records.Layout.KeyOf(Id, 4, 1), Backend.Records.Layout.Id(Id));

        var dry = await Admin.RepairAsync(new() { DryRun = true });
        Assert.Equal($"'{Id}' lacks events 1 to 1, 4 to 4, and gives up events 4 to 5", $"{Assert.Single(dry.Actors)}");
        Assert.Contains("Give the lost site up", $"{dry}", StringComparison.Ordinal);
        Spawn();
        FishForMessage(message => message is InvalidDataException);

        var report = await Admin.RepairAsync(new() { PersistenceId = Id });
        Assert.Equal((3, 5), (report.Actors[0].KeptTo, report.Actors[0].HighestSequenceNr));
        Write(Recover("[ab] c3 5"), "f");
        Recover("[ab] c3 f6 6");
        Assert.Equal(["b", "c", "f"], (await AllAsync(0)).Where(envelope => envelope.PersistenceId == Id).Select(envelope => envelope.Event));
        Assert.Empty((await Admin.RepairAsync(new() { DryRun = true })).Actors);
    }

    [Fact]
    public async Task A_repair_needs_the_numbers_of_another_snapshot_store_and_a_known_id()
    {
        Write(Write(Write(Recover("0"), "a"), "b"), "c");
        await LoseAsync(Backend.Records.Layout.KeyOf(Id, 1, 1), Backend.Records.Layout.HeadOf(Id));

        await Assert.ThrowsAsync<ConfigurationException>(
            () => Admin.RepairAsync(new() { SnapshotPluginId = "akka.persistence.snapshot-store.local" }));
        await Assert.ThrowsAsync<ArgumentException>(() => Admin.RepairAsync(new() { PersistenceId = Id[..3] }));
        var report = await Admin.RepairAsync(new() { SnapshotSequenceNrOf = _ => Task.FromResult(1L) });
        Assert.EndsWith("keeps its state", $"{Assert.Single(report.Actors)}", StringComparison.Ordinal);
        Recover("b2 c3 3");
    }

    [Fact]
    public async Task An_id_that_gets_no_offsets_degrades_the_health_until_the_repair()
    {
        var list = new EventList("w", [new(2, Backend.Records.UtcTicks, "", Backend.Codec.Serialize("b"), [])]);
        await Cluster.Nodes.SetFeedAsync(Bucket, null);
        await Backend.Writers.AppendAsync("holed", "w", [new(1, 1, new EventList("w", []).Encode())], default);
        await Backend.Writers.AppendAsync("holed", "w", [new(2, 2, list.Encode())], default);
        await LoseAsync(Backend.Records.Layout.KeyOf("holed", 1, 1));
        await Cluster.Nodes.SetFeedAsync(Bucket, TimeSpan.FromHours(1));
        Assert.Empty(await AllAsync(0));

        var health = await HealthAsync();
        Assert.Equal(PersistenceHealthStatus.Degraded, health.Status);
        Assert.Matches("'holed'.*RepairAsync", health.Description);

        await Admin.RepairAsync(new() { SnapshotSequenceNrOf = _ => Task.FromResult(1L) });
        Assert.Equal("b", Assert.Single(await AllAsync(0)).Event);
        Assert.Equal(PersistenceHealthStatus.Healthy, (await HealthAsync()).Status);
    }

    [Fact]
    public async Task An_unreadable_event_is_named_and_a_query_goes_on_behind_it()
    {
        var list = new EventList("w", [new(1, Backend.Records.UtcTicks, "", new(4711, "", [1]), [])]);
        await Backend.Writers.AppendAsync("culprit", "w", [new(1, 1, list.Encode())], default);
        Write(Recover("0"), "a");

        var error = await Assert.ThrowsAsync<DynamoUnreadableEventException>(() => AllAsync(0));
        Assert.Equal(("culprit", 1), (error.PersistenceId, error.SequenceNr));
        Assert.StartsWith($"cannot read event 1 of 'culprit' at offset {error.Offset}: ", error.Message, StringComparison.Ordinal);
        Assert.Equal("a", Assert.Single(await AllAsync(error.Offset)).Event);
        Assert.Equal(1, Observe(Queries.CurrentEventsByPersistenceId("culprit", 0, 9)).ExpectMsg<DynamoUnreadableEventException>().Offset);
    }

    [Fact]
    public async Task A_shorter_retention_starts_no_generation()
    {
        var puppet = Write(Recover("0"), "a");
        var first = ((Sequence)Assert.Single(await AllAsync(0)).Offset).Value;
        await Cluster.Nodes.SetFeedAsync(Bucket, TimeSpan.FromMinutes(30));
        Write(puppet, "b");
        Assert.Equal(Offset.Sequence(first + 1), Assert.Single(await AllAsync(first)).Offset);
    }

    [Fact]
    public async Task A_cursor_is_not_continued_across_a_feed_that_was_off()
    {
        var feed = new EventFeed(Cluster.Client, Backend.Records);
        var page = await feed.ChangesAsync(DynamoWatch.Now, default).FirstAsync();
        foreach (var retention in (TimeSpan?[])[null, TimeSpan.FromHours(1), TimeSpan.FromMinutes(30)])
            await Cluster.Nodes.SetFeedAsync(Bucket, retention);
        Assert.Null(await feed.ContinueAsync(page.Cursor, default));
    }

    private Task<PersistenceHealthCheckResult> HealthAsync() =>
        Akka.Persistence.Persistence.Instance.Apply(Sys).CheckJournalHealthAsync(DynamoPersistence.JournalId);

    private async Task LoseAsync(params DynamoKey[] keys)
    {
        foreach (var key in keys) await Backend.Records.DeleteAsync(key, (await Backend.Records.GetAsync(key)).Context);
    }

    private async Task<IReadOnlyList<EventEnvelope>> AllAsync(long after) =>
        await Queries.CurrentAllEvents(Offset.Sequence(after)).RunWith(Sink.Seq<EventEnvelope>(), Sys.Materializer());
}
