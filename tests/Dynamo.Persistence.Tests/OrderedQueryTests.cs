using Akka;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Dynamo.Client;

namespace Dynamo.Persistence.Tests;

public sealed class OrderedQueryTests(SharedCluster cluster) : PluginTest(cluster, "sequencer = on"), IAsyncLifetime
{
    private long _generation;

    public Task InitializeAsync() => Cluster.Nodes.SetFeedAsync(Bucket, TimeSpan.FromHours(1));

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact]
    public async Task Current_queries_have_the_order_of_writing_and_resume_after_an_offset()
    {
        var (one, other) = (Recover("0"), Recover("0", id: "other"));
        Write(one, "a");
        Write(other, new Pair("b"), "c");
        Write(one, new Pair("d"));
        var first = await Queries.CurrentAllEvents(Offset.NoOffset()).RunWith(Sink.First<EventEnvelope>(), Sys.Materializer());
        _generation = ((Sequence)first.Offset).Value - 1;
        string[] texts = await Task.WhenAll(
            TextAsync(Queries.CurrentAllEvents(Offset.NoOffset())),
            TextAsync(Queries.CurrentAllEvents(Offset.Sequence(_generation + 2))),
            TextAsync(Queries.CurrentEventsByTag("red", Offset.NoOffset())),
            TextAsync(Queries.CurrentAllEvents(Offset.Sequence(_generation + 4))),
            TextAsync(Queries.CurrentEventsByTag("red", Offset.FromEnd(1))),
            TextAsync(Queries.CurrentEventsByTag("blue", Offset.FromEnd(1))));
        Assert.Equal(["a1 b2 v2 c3 d4 v4", "c3 d4 v4", "b2 v2 d4 v4", "", "d4 v4", ""], texts);
    }

    [Fact]
    public void A_live_query_follows_the_writers()
    {
        var puppet = Write(Recover("0"), new Pair("a"));
        var events = Observe(Queries.EventsByTag("red", Offset.NoOffset()));
        var first = events.ExpectMsg<EventEnvelope>();
        Assert.Equal((Id, 1L, "a", "red"), (first.PersistenceId, first.SequenceNr, first.Event, first.Tags.Single()));
        Write(puppet, "untagged", new Pair("b"));
        Assert.Equal(["v", "b", "v"], events.ReceiveN(3).Cast<EventEnvelope>().Select(envelope => envelope.Event));
    }

    [Fact]
    public void An_offset_that_the_journal_has_not_given_is_refused()
    {
        Assert.Throws<ArgumentException>(() => Queries.AllEvents(Offset.TimeBasedUuid(Guid.NewGuid())));
        Assert.Throws<ArgumentException>(() => Queries.AllEvents(Offset.Sequence(-1)));
        var error = Observe(Queries.AllEvents(Offset.Sequence(7))).ExpectMsg<DynamoCursorExpiredException>();
        Assert.Contains("has no offset 7", error.Message, StringComparison.Ordinal);
    }

    private async Task<string> TextAsync(Source<EventEnvelope, NotUsed> query)
    {
        var events = await query.RunWith(Sink.Seq<EventEnvelope>(), Sys.Materializer());
        return string.Join(' ', events.Select(envelope => $"{envelope.Event}{((Sequence)envelope.Offset).Value - _generation}"));
    }
}
