using System.Globalization;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Dynamo.Client;
using Dynamo.Persistence;
using Dynamo.Tests.Support;
using Microsoft.Extensions.Hosting;

namespace Dynamo.Hosting.Tests;

/// <summary>The sequenced journals of tests/Versions/write-order.</summary>
[Trait("Level", "Gate")]
public sealed class OldOrderTests : OldStoreTest
{
    [Theory]
    [InlineData("19284a6c/order", "stopped")]
    [InlineData("19284a6c/order", "killed")]
    [InlineData("c46d5e46/order", "stopped")]
    [InlineData("c46d5e46/order", "killed")]
    [InlineData("a6fdea25/order", "stopped")]
    [InlineData("a6fdea25/order", "killed")]
    [InlineData("51d395b8/order", "stopped")]
    [InlineData("51d395b8/order", "killed")]
    public async Task The_order_of_a_former_version_keeps_its_offsets_and_goes_on(string kept, string store)
    {
        Versions.Unpack($"{kept}/{store}.tar.gz", _folder.At("n1/store.db"));
        using var node = await StartAsync("n1", "");

        await AssertOrderAsync(node, kept);
        await node.StopAsync();
    }

    [Theory]
    [InlineData("19284a6c/order")]
    [InlineData("c46d5e46/order")]
    [InlineData("a6fdea25/order")]
    [InlineData("51d395b8/order")]
    public async Task The_order_in_the_backup_of_a_former_version_keeps_its_offsets_and_goes_on(string kept)
    {
        using var node = await StartAsync("n1", "");
        await RestoreAsync(node, Versions.At(kept, "backup"));

        await AssertOrderAsync(node, kept);
        await node.StopAsync();
    }

    [Theory]
    [InlineData("c46d5e46/order")]
    [InlineData("a6fdea25/order")]
    [InlineData("51d395b8/order")]
    public async Task The_blocked_id_of_a_former_version_is_reported(string kept)
    {
        Versions.Unpack($"{kept}/blocked.tar.gz", _folder.At("n1/store.db"));
        using var node = await StartAsync("n1", "");
        await using (var dynamo = await ConnectAsync(node))
        {
            using var system = SystemWithSequencer(dynamo);

            var health = await Akka.Persistence.Persistence.Instance.Apply(system)
                .CheckJournalHealthAsync(DynamoPersistence.JournalId);

            Assert.StartsWith("queries miss the new events of 'di', ", health.Description, StringComparison.Ordinal);
        }
        await node.StopAsync();
    }

    private static ActorSystem SystemWithSequencer(DynamoClient dynamo)
    {
        var system = ActorSystem.Create("bank", ConfigurationFactory.ParseString("""
            akka.loglevel = OFF
            akka.persistence.journal.plugin = "akka.persistence.journal.dynamo"
            akka.persistence.journal.dynamo.bucket = persistence
            akka.persistence.journal.dynamo.sequencer = on
            """).WithFallback(DynamoPersistence.DefaultConfig));
        DynamoPersistence.UseClient(system, dynamo);
        return system;
    }

    // Each line of offsets.txt has an offset, a persistence id, a sequence number and an event.
    private static async Task AssertOrderAsync(IHost node, string kept)
    {
        await using var dynamo = await ConnectAsync(node);
        using var system = SystemWithSequencer(dynamo);
        var queries = system.ReadJournalFor<DynamoReadJournal>(DynamoReadJournal.Identifier);
        var saved = await File.ReadAllLinesAsync(Versions.At(kept, "offsets.txt"));

        var all = await ReadAsync(queries.CurrentAllEvents(Offset.NoOffset()));

        Assert.Equal(saved, all.Take(saved.Length));
        Assert.Equal(["ada 4 g", "ada 5 h!"], all.Skip(saved.Length).Select(line => line.Split(' ', 2)[1]));
        Assert.Equal(all.Select(OffsetOf).Distinct().Order(), all.Select(OffsetOf));
        foreach (var (i, line) in saved.Index())
        {
            var offset = Offset.Sequence(OffsetOf(line));
            var later = all.Skip(i + 1).ToList();
            Assert.Equal(later, await ReadAsync(queries.CurrentAllEvents(offset)));
            Assert.Equal(later.Where(other => other.EndsWith('!')), await ReadAsync(queries.CurrentEventsByTag("loud", offset)));
        }

        static long OffsetOf(string line) => long.Parse(line.Split(' ')[0], CultureInfo.InvariantCulture);

        ValueTask<List<string>> ReadAsync(Source<EventEnvelope, NotUsed> events) => events
            .Select(seen => $"{((Sequence)seen.Offset).Value} {seen.PersistenceId} {seen.SequenceNr} {seen.Event}")
            .RunAsAsyncEnumerable(system.Materializer()).ToListAsync();
    }
}
