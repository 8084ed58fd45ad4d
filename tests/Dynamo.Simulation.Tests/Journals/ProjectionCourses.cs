using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Query;
using Dynamo.Client;
using Dynamo.Persistence;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Journals;

/// <summary>Scripts with one process that writes and queries, and another that runs the sequencer.</summary>
internal sealed class ProjectionCourses
{
    public static readonly SimOptions Options = new(Nodes: 3);

    private readonly ScriptedRun _run;
    private readonly SimProcess _app;
    private readonly SimProcess _sequencer;
    private readonly JournalHistory _a;
    private readonly JournalHistory _b;
    private readonly OrderHistory _order;
    private readonly Dictionary<JournalHistory, long> _used = [];

    private ProjectionCourses(ScriptedRun run)
    {
        _run = run;
        _a = new("a", run.Cluster.World.Tally) { Now = () => run.Workload.History.Now };
        _b = new("b", run.Cluster.World.Tally) { Now = () => run.Workload.History.Now };
        _order = new([_a, _b], run.Cluster.World.Tally);
        _app = run.Cluster.AddProcess("app");
        _sequencer = run.Cluster.AddProcess("sequencer");
        var admin = run.Cluster.Admin("feeds");
        run.Await(admin.SetFeedAsync(run.Nodes[0].Address, JournalUsers.Bucket, TimeSpan.FromHours(1), TimeSpan.FromSeconds(5)));
        Start(_app);
    }

    private Backend Backend => Projections.BackendOf(_app);

    private Layout Layout => Backend.Records.Layout;

    private IEnumerable<Violation> Violations => [.. _order.Violations, .. _a.Violations, .. _b.Violations];

    public static IEnumerable<Violation> DeleteWithoutSequencer(ScriptedRun run)
    {
        var course = new ProjectionCourses(run);
        course.Start(course._sequencer);
        course.Sequence(course._a);
        course._sequencer.Kill();
        course.Write(course._a);
        course._a.Deleting(2);
        run.Cluster.Finish(course.Backend.Deletions.DeleteEventsAsync("a", 2, Task.CompletedTask));
        run.Pass(10);
        course.Start(course._sequencer);
        course.Query(0);
        return course.Violations;
    }

    public static IEnumerable<Violation> KillOnlySequencer(ScriptedRun run)
    {
        var course = new ProjectionCourses(run);
        course.Start(course._sequencer);
        var query = course.ReadAsync(0, TimeSpan.FromSeconds(1));
        run.Pass(3);
        course._sequencer.Kill();
        foreach (var away in (int[])[20, 40])
        {
            run.Pass(20);
            var health = run.Await(JournalHealth.CheckAsync(course.Backend, CancellationToken.None));
            course._order.CheckStall(away, health?.Status == PersistenceHealthStatus.Degraded);
        }
        Assert.False(query.IsCompleted);
        return course.Violations;
    }

    public static IEnumerable<Violation> RestoreUnderLiveQuery(ScriptedRun run)
    {
        var course = new ProjectionCourses(run);
        var records = course.Backend.Records;
        course.Start(course._sequencer);
        course.Sequence(course._a);
        var query = course.ReadAsync(0, TimeSpan.FromSeconds(1));
        var heartbeat = run.Await(records.GetAsync(course.Layout.Heartbeat)).Values[0];
        var lost = course.Sequence(course._b);
        run.Pass(3);
        course._sequencer.Kill();

        // The bucket is as a backup has left it that has the second event, but not its offset.
        course.Lose(course.OrderBatch(2), course.Layout.ProgressOf("b"));
        run.Cluster.Finish(records.OverwriteAsync(course.Layout.Heartbeat, heartbeat));
        course.RewriteMarker();
        course._order.LostFrom(lost);
        course.Start(course._sequencer);
        run.Pass(12);
        course._order.CheckResumed(lost, query.Exception?.InnerException is DynamoCursorExpiredException);
        course.Query(0);
        return course.Violations;
    }

    public static IEnumerable<Violation> SequenceBacklog(ScriptedRun run)
    {
        var course = new ProjectionCourses(run);
        foreach (var history in (JournalHistory[])[course._b, course._b, course._a, course._b]) course.Write(history);
        course.Start(course._sequencer);
        run.Pass(2);
        course.Query(0);
        course._order.CheckCauses();
        return course.Violations;
    }

    public static IEnumerable<Violation> LoseBatchOfOrder(ScriptedRun run)
    {
        var course = new ProjectionCourses(run);
        course.Start(course._sequencer);
        long[] offsets = [course.Sequence(course._a), course.Sequence(course._b), course.Sequence(course._a)];
        course._sequencer.Kill();
        course.Lose(course.OrderBatch(2));
        course.RewriteMarker();
        course._order.LostFrom(offsets[1]);
        course.Start(course._sequencer);
        course.Query(0);
        foreach (var offset in offsets) course._order.CheckResumed(offset, course.Query(offset) is DynamoCursorExpiredException);
        return course.Violations;
    }

    public static IEnumerable<Violation> RepairActor(ScriptedRun run)
    {
        var course = new ProjectionCourses(run);
        course.Start(course._sequencer);
        for (var i = 0; i < 3; i++) course.Sequence(course._a);
        course.Lose(course.Layout.KeyOf("a", first: 2, epoch: 1));
        course._a.Lost(2, 2);
        var repaired = Assert.Single(run.Await(new DynamoJournalAdmin(course._app.System!).RepairAsync(new())).Actors);
        course._a.Repaired(repaired.KeptTo, repaired.HighestSequenceNr, snapshot: 0);

        var life = new Incarnation(course._a, LoadsSnapshot: true);
        course._app.System!.ActorOf(Akka.Actor.Props.Create<Entity>(life, new Random(1)));
        run.Pass(2);
        course._a.Require(life.HasRecovered, () => "fails after a repair");
        course.Query(0);
        return course.Violations;
    }

    public static IEnumerable<Violation> MeetUnreadableEvent(ScriptedRun run)
    {
        var course = new ProjectionCourses(run);
        course.Start(course._sequencer);
        var unreadable = course.Write(course._a, serializerId: 4711);
        course.Write(course._b);
        var error = course.Query(0) as DynamoUnreadableEventException;
        course._order.CheckUnreadable(unreadable, error is null ? null : (error.PersistenceId, error.SequenceNr, error.Offset));
        course.Query(error?.Offset ?? 0);
        Assert.Equal(2, course._order.ByOffset.Count);
        return course.Violations;
    }

    private DynamoKey OrderBatch(long first) =>
        (Layout with { LogPrefix = Layout.OrderPrefix }).KeyOf("all events", first, epoch: 1);

    private void Lose(params DynamoKey[] keys)
    {
        foreach (var key in keys)
            _run.Cluster.Finish(Backend.Records.DeleteAsync(key, _run.Await(Backend.Records.GetAsync(key)).Context));
    }

    // A restore gives the marker new dots.
    private void RewriteMarker() =>
        _run.Await(Backend.Records.PutAsync(Layout.Marker, new byte[] { StoredValue.Version, 0 }, default));

    private JournalEvent Write(JournalHistory history, int? serializerId = null)
    {
        var number = _used[history] = _used.GetValueOrDefault(history) + 1;
        var name = history.Send(number, 1)[0];
        var payload = Backend.Codec.Serialize(BitConverter.GetBytes(name));
        payload = payload with { SerializerId = serializerId ?? payload.SerializerId };
        var list = new EventList("w", [new(number, Backend.Records.UtcTicks, "", payload, [])]);
        _run.Cluster.Finish(Backend.Writers.AppendAsync(history.Id, "w", [new(number, number, list.Encode())], default));
        history.Acknowledged(name);
        _run.Pass(0.5);
        return new(history, name);
    }

    /// <returns>The offset of a new event, which has a batch of the order to itself.</returns>
    private long Sequence(JournalHistory history)
    {
        Write(history);
        Query(0);
        return _order.ByOffset.Keys.Last();
    }

    /// <returns>The failure of a current query, or null. The script judges refused offsets and unreadable events.</returns>
    private Exception? Query(long after)
    {
        var query = ReadAsync(after, refresh: null);
        _run.Cluster.World.RunUntil(() => query.IsCompleted, TimeSpan.FromMinutes(1));
        var error = query.Exception?.InnerException;
        _order.Require(
            query.IsCompleted && error is null or DynamoCursorExpiredException or DynamoUnreadableEventException,
            () => $"a query does not complete: {error?.Message}");
        return error;
    }

    private async Task ReadAsync(long after, TimeSpan? refresh)
    {
        var query = _order.Begin(after, _ => true);
        await foreach (var envelope in new DynamoReadJournal(_app.System!, Config.Empty).InOrderAsync(null, Offset.Sequence(after), refresh))
        {
            var stored = new JournalEvent(envelope.PersistenceId == _a.Id ? _a : _b, BitConverter.ToInt32((byte[])envelope.Event));
            query.Delivered(((Sequence)envelope.Offset).Value, stored);
        }
        query.Completed();
    }

    private void Start(SimProcess app)
    {
        var config = ConfigurationFactory.ParseString($$"""
            {{_run.Cluster.Links}}
            akka.log-dead-letters = off
            akka.persistence {
              journal.plugin = "{{DynamoPersistence.JournalId}}"
              snapshot-store.plugin = "{{DynamoPersistence.SnapshotStoreId}}"
              journal.dynamo.bucket = {{JournalUsers.Bucket}}
              journal.dynamo { purge-delay = 3s, sequencer = {{(app == _sequencer ? "on" : "off")}} }
            }
            """);
        var system = app.Start(
            config.WithFallback(DynamoPersistence.DefaultConfig).WithFallback(WireConfig.Fallback)
                .WithFallback(Akka.Persistence.Persistence.DefaultConfig()),
            $"dynamo-client-{app.Name}-{app.Life}");
        var options = new DynamoClientOptions { Contacts = [.. _run.Nodes.Select(node => node.Address)] };
        DynamoPersistence.UseClient(system, DynamoClient.In(system, options, _run.Cluster.Stream(system.Name)));
        Akka.Persistence.Persistence.Instance.Apply(system).JournalFor(DynamoPersistence.JournalId);
        _run.Pass(1);
    }
}
