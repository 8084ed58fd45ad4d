using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Dynamo.Client;

namespace Dynamo.Persistence.Tests;

public sealed class ReadJournalTests(SharedCluster cluster) : PluginTest(cluster)
{
    [Fact]
    public async Task Current_events_are_adapted_and_within_their_bounds()
    {
        var puppet = Write(Recover("0"), "a", "b", new Pair("c"), "d");
        var events = await CurrentAsync(2, 3);
        Assert.Equal(["b2", "c3", "v3"], events.Select(e => $"{e.Event}{e.SequenceNr}"));
        Assert.Equal((Id, Offset.Sequence(3), "red"), (events[1].PersistenceId, events[1].Offset, events[1].Tags[0]));
        Assert.InRange(events[0].Timestamp, DateTime.UtcNow.AddHours(-1).Ticks, DateTime.UtcNow.Ticks);
        Assert.Empty(await CurrentAsync(3, 2));
        Assert.Empty(await CurrentAsync(long.MaxValue, long.MaxValue));
        Call<DeleteMessagesSuccess>(puppet, actor => actor.DeleteMessages(3));
        Assert.Equal("d", Assert.Single(await CurrentAsync(0, long.MaxValue)).Event);
    }

    [Fact]
    public void A_current_query_completes_without_further_demand()
    {
        Write(Recover("0"), "a", "b");
        var (ended, _) = Queries.CurrentEventsByPersistenceId(Id, 0, long.MaxValue).WatchTermination(Keep.Right)
            .ToMaterialized(Sink.FromSubscriber(new Demand<EventEnvelope>(2)), Keep.Both).Run(Sys.Materializer());
        AwaitCondition(() => ended.IsCompletedSuccessfully);
    }

    [Fact]
    public void A_query_by_tag_names_the_option_that_it_needs()
    {
        var error = Observe(Queries.EventsByTag("red", Offset.NoOffset())).ExpectMsg<Akka.Configuration.ConfigurationException>();
        Assert.EndsWith("sequencer = on", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Live_events_follow_the_writers_up_to_the_bound()
    {
        var events = Observe(Queries.EventsByPersistenceId(Id, 0, 2).Select(e => e.Event));
        Write(Recover("0"), "a");
        events.ExpectMsg("a");
        Write(Recover("a1 1"), "b", "c");
        Assert.Equal(["b", "end"], events.ReceiveN(2));
    }

    [Fact]
    public void Each_id_that_has_written_is_listed_once()
    {
        Recover("0", id: "only recovered");
        Write(Recover("0"), "a");
        Assert.Equal([Id, "end"], Observe(Queries.CurrentPersistenceIds()).ReceiveN(2));
        var ids = Observe(Queries.PersistenceIds());
        ids.ExpectMsg(Id);
        Write(Recover("0", id: "next"), "a");
        ids.ExpectMsg("next");
    }

    [Fact]
    public async Task The_feed_names_the_ids_with_new_events()
    {
        await Cluster.Nodes.SetFeedAsync(Bucket, TimeSpan.FromHours(1));
        Write(Recover("0"), "a");
        var pages = await Cluster.Client.WatchAsync(new DynamoWatch(Bucket) { UntilCaughtUp = true }).ToListAsync();
        var ids = pages.SelectMany(page => page.Changes).Select(change => DynamoReadJournal.PersistenceIdOf(change.Key));
        Assert.Equal([Id], ids.OfType<string>().Distinct());
    }

    private async Task<List<EventEnvelope>> CurrentAsync(long from, long to) =>
        await Queries.CurrentEventsByPersistenceId(Id, from, to).RunAsAsyncEnumerable(Sys.Materializer()).ToListAsync();

    private sealed class Demand<T>(int count) : Reactive.Streams.ISubscriber<T>
    {
        public void OnSubscribe(Reactive.Streams.ISubscription subscription) => subscription.Request(count);

        public void OnNext(T element)
        {
        }

        public void OnError(Exception cause)
        {
        }

        public void OnComplete()
        {
        }
    }
}
