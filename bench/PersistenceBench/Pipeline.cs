using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Dynamo.Persistence;

namespace PersistenceBench;

/// <summary>Persists each message with <c>PersistAsync</c>, and reports each acknowledgement.</summary>
internal sealed class AsyncAppender : ReceivePersistentActor
{
    public AsyncAppender(string id, string plugin, Action<long> acknowledged)
    {
        PersistenceId = id;
        JournalPluginId = $"akka.persistence.journal.{plugin}";
        SnapshotPluginId = $"akka.persistence.snapshot-store.{plugin}";
        CommandAny(message => PersistAsync(message, _ => acknowledged(LastSequenceNr)));
    }

    public override string PersistenceId { get; }
}

/// <summary>Measurements with actors that do not wait for their acknowledgements.</summary>
internal static class Pipeline
{
    /// <returns>The events per second of one actor.</returns>
    public static async Task<double> RateAsync(ActorSystem system, string plugin, byte[] value, int count)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var clock = Stopwatch.StartNew();
        var actor = Start(system, $"{Guid.NewGuid():n}", plugin, number =>
        {
            if (number == count) done.SetResult();
        });
        for (var i = 0; i < count; i++) actor.Tell(value);
        await Task.WhenAny(done.Task, actor.WatchAsync());
        if (!done.Task.IsCompleted) throw new IOException($"the journal '{plugin}' has failed a write of {count} events");
        system.Stop(actor);
        return count / clock.Elapsed.TotalSeconds;
    }

    /// <returns>The sorted milliseconds from each acknowledgement to a live query by tag.</returns>
    public static async Task<double[]> DelaysAsync(ActorSystem system, byte[] value, int streams, int perSecond, int seconds)
    {
        var (tag, clock) = ($"{Guid.NewGuid():n}", Stopwatch.StartNew());
        var acknowledged = new ConcurrentDictionary<(string, long), TimeSpan>();
        IActorRef[] actors = [.. Enumerable.Range(0, streams).Select(i => $"{tag} {i}")
            .Select(id => Start(system, id, "ordered", number => acknowledged[(id, number)] = clock.Elapsed))];
        var queries = system.ReadJournalFor<DynamoReadJournal>(DynamoReadJournal.Identifier);
        var events = queries.EventsByTag(tag, Offset.NoOffset()).RunAsAsyncEnumerable(system.Materializer());
        var warm = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var sending = SendAsync();
        var delays = new List<double>();
        var received = 0;
        await foreach (var envelope in events)
        {
            var at = acknowledged.GetValueOrDefault((envelope.PersistenceId, envelope.SequenceNr), clock.Elapsed);
            if (++received == streams) warm.SetResult();
            if (received > streams) delays.Add(Math.Max(0, (clock.Elapsed - at).TotalMilliseconds));
            if (delays.Count == perSecond * seconds) break;
        }
        await sending;
        foreach (var actor in actors) system.Stop(actor);
        return [.. delays.Order()];

        async Task SendAsync()
        {
            // The first event of each actor waits for the start of the query, and is not timed.
            foreach (var actor in actors) actor.Tell(new Tagged(value, [tag]));
            await warm.Task;
            var began = clock.Elapsed;
            for (var sent = 0; sent < perSecond * seconds; sent++)
            {
                while (sent > (clock.Elapsed - began).TotalSeconds * perSecond) await Task.Delay(2);
                actors[sent % streams].Tell(new Tagged(value, [tag]));
            }
        }
    }

    private static IActorRef Start(ActorSystem system, string id, string plugin, Action<long> acknowledged) =>
        system.ActorOf(Props.Create<AsyncAppender>(id, plugin, acknowledged));
}
