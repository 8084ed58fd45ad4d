using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Persistence;

namespace PersistenceBench;

/// <summary>The rate at which events get offsets while many ids write as fast as they can.</summary>
internal sealed class SequencerRate
{
    private const int Ids = 10_000;
    private const int InFlight = 100;

    private readonly byte[] _value = new byte[200];
    private readonly ActorSystem _system;
    private readonly IActorRef[] _actors;
    private readonly SemaphoreSlim[] _acknowledged = [.. Enumerable.Range(0, Ids).Select(_ => new SemaphoreSlim(0))];

    private SequencerRate(ActorSystem system)
    {
        _system = system;
        _actors = new IActorRef[Ids];
    }

    /// <param name="contacts">The cluster.</param>
    /// <param name="passes">How often each id writes in a phase.</param>
    public static async Task RunAsync(string contacts, int passes)
    {
        var bucket = $"bench-{Guid.NewGuid():n}";
        await using var client = await DynamoClient.ConnectAsync($"{contacts},Timeout=30s");
        await using var admin = DynamoAdmin.Open();
        await admin.SetFeedAsync(NodeAddress.Parse(contacts.Split(',')[0]), bucket, TimeSpan.FromHours(1), TimeSpan.FromSeconds(30));
        using var system = ActorSystem.Create("bench", ConfigurationFactory.ParseString($$"""
            akka.loglevel = WARNING
            akka.persistence.journal.dynamo { bucket = {{bucket}}, sequencer = on }
            """).WithFallback(DynamoPersistence.DefaultConfig));
        DynamoPersistence.UseClient(system, client);

        var bench = new SequencerRate(system);
        // The first write of each id claims its log, and is not timed.
        await bench.WriteAsync(passes: 1, burst: 1);
        await bench.AwaitOffsetsAsync();
        Console.WriteLine("| Events per write | Written/s | Seconds until all had offsets | Offsets/s | Plain puts/s | Ratio |");
        Console.WriteLine("|---|---|---|---|---|---|");
        foreach (var burst in (int[])[1, 10])
        {
            var plain = await bench.PlainPutsAsync(client, $"{bucket}-plain");
            var events = (double)Ids * passes * burst;
            var clock = Stopwatch.StartNew();
            await bench.WriteAsync(passes, burst);
            var written = clock.Elapsed.TotalSeconds;
            await bench.AwaitOffsetsAsync();
            var all = clock.Elapsed.TotalSeconds;
            Console.WriteLine(
                $"| {burst} | {events / written:N0} | {all - written:0.0} | {events / all:N0} | {plain:N0} | {events / all / plain:0.00} |");
        }
    }

    private static Task ForEachIdAsync(Func<int, Task> action) => Parallel.ForAsync(
        0, Ids, new ParallelOptions { MaxDegreeOfParallelism = InFlight }, async (id, _) => await action(id));

    private async Task<double> PlainPutsAsync(DynamoClient client, string bucket)
    {
        var run = Guid.NewGuid();
        var clock = Stopwatch.StartNew();
        await ForEachIdAsync(id => client.PutAsync(new($"{run:n} {id}", bucket), _value, DynamoContext.None));
        return Ids / clock.Elapsed.TotalSeconds;
    }

    private async Task WriteAsync(int passes, int burst)
    {
        for (var pass = 0; pass < passes; pass++)
        {
            await ForEachIdAsync(async id =>
            {
                Action<long> acknowledge = _ => _acknowledged[id].Release();
                _actors[id] ??= _system.ActorOf(Props.Create<AsyncAppender>($"id {id}", "dynamo", acknowledge));
                for (var i = 0; i < burst; i++) _actors[id].Tell(_value);
                for (var i = 0; i < burst; i++)
                {
                    if (!await _acknowledged[id].WaitAsync(TimeSpan.FromMinutes(2))) throw new IOException($"id {id} has failed");
                }
            });
        }
    }

    // A current query waits until every acknowledged event has an offset.
    private Task<EventEnvelope> AwaitOffsetsAsync() => _system.ReadJournalFor<DynamoReadJournal>(DynamoReadJournal.Identifier)
        .CurrentAllEvents(Offset.FromEnd(1)).RunWith(Sink.Last<EventEnvelope>(), _system.Materializer());
}
