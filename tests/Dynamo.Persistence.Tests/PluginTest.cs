using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.TestKit;
using Akka.TestKit.Xunit2;

namespace Dynamo.Persistence.Tests;

/// <summary>An actor system with the plugins, set up by HOCON, and a bucket of its own.</summary>
[Collection(nameof(SharedCluster))]
public abstract class PluginTest : TestKit
{
    protected const string Id = "konto 1/ü\0";

    protected PluginTest(SharedCluster cluster, string settings = "", string otherPlugins = "")
        : base(NewConfig(settings).WithFallback(otherPlugins))
    {
        Cluster = cluster;
        DynamoPersistence.UseClient(Sys, cluster.Client);
    }

    protected SharedCluster Cluster { get; }

    protected string Bucket => Sys.Settings.Config.GetString($"{DynamoPersistence.JournalId}.bucket");

    protected DynamoReadJournal Queries => Sys.ReadJournalFor<DynamoReadJournal>(DynamoReadJournal.Identifier);

    protected static void Do(IActorRef puppet, Action<Puppet> action) => puppet.Tell(action);

    protected IActorRef Spawn(Recovery? recovery = null, string id = Id) =>
        Sys.ActorOf(Props.Create<Puppet>(id, recovery ?? Recovery.Default, TestActor));

    /// <param name="expected">The snapshot, each event with its number, and the highest number: "[s] a2 b3 3".</param>
    protected IActorRef Recover(string expected, Recovery? recovery = null, string id = Id)
    {
        var (puppet, seen) = (Spawn(recovery, id), new List<object>());
        do seen.Add(ExpectMsg<object>());
        while (seen[^1] is string);
        Assert.Equal(expected, string.Join(' ', seen));
        return puppet;
    }

    protected IActorRef Write(IActorRef puppet, params object[] events)
    {
        Do(puppet, actor => actor.Write(events));
        foreach (var _ in events) ExpectMsg<long>();
        return puppet;
    }

    protected T Call<T>(IActorRef puppet, Action<Puppet> action)
    {
        Do(puppet, action);
        return ExpectMsg<T>();
    }

    protected TestProbe Observe<T>(Source<T, NotUsed> source)
    {
        var probe = CreateTestProbe();
        source.RunWith(Sink.ActorRef<T>(probe, "end", error => error), Sys.Materializer());
        return probe;
    }

    private static Config NewConfig(string settings) => ConfigurationFactory.ParseString($$"""
        akka { loglevel = ERROR, test.single-expect-default = 60s }
        akka.persistence {
          journal.plugin = "akka.persistence.journal.dynamo"
          snapshot-store.plugin = "akka.persistence.snapshot-store.dynamo"
          journal.dynamo {
            bucket = b{{Guid.NewGuid():n}}
            purge-delay = 200ms
            {{settings}}
            # Accepted, and ignored.
            writer-check-interval = 1s
            event-adapters.split = "{{typeof(Splitter).AssemblyQualifiedName}}"
            event-adapter-bindings { "{{typeof(Pair).AssemblyQualifiedName}}" = split }
          }
          query.journal.dynamo { refresh-interval = 50ms, ids-refresh-interval = 50ms }
        }
        """).WithFallback(DynamoPersistence.DefaultConfig);
}

public sealed record Pair(string Text);

/// <summary>Tags a <see cref="Pair"/>, and reads it as its text and its manifest.</summary>
public sealed class Splitter : IEventAdapter
{
    public string Manifest(object evt) => "v";

    public object ToJournal(object evt) => new Tagged(evt, new[] { "red" });

    public IEventSequence FromJournal(object evt, string manifest) => EventSequence.Create(((Pair)evt).Text, manifest);
}
