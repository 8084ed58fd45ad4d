using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Persistence;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Journals;

/// <summary>
/// Runs persistent actors on the real plugins, in three processes that crash, pause and lose links. The actors move
/// while their writes are in flight, others recover only to read, and some ids have two writers at once. The
/// processes may also run the sequencer, and queries in its order.
/// </summary>
internal sealed class JournalUsers
{
    public const string Bucket = "persistence";
    private const int Ids = 4;
    private const int SharedIds = 2;

    private readonly SimCluster _cluster;
    private readonly Workload _workload;
    private readonly Random _random;
    private readonly bool _purges;
    private readonly bool _changesN;
    private readonly SimProcess[] _apps;
    private readonly JournalHistory[] _histories;
    private readonly Projections? _projections;

    public JournalUsers(SimCluster cluster, Workload workload, bool changesN, bool hasSequencer = false)
    {
        _changesN = changesN;
        (_cluster, _workload, _random) = (cluster, workload, cluster.Stream("journals"));
        _purges = _random.Next(2) == 0;
        _apps = [.. Enumerable.Range(1, 3).Select(i => cluster.AddProcess($"app{i}"))];
        _histories = [.. Enumerable.Range(0, Ids).Select(i => $"entity {i}").Select(id => new JournalHistory(id, cluster.World.Tally)
        {
            Now = () => workload.History.Now,
            WasRemovingSince = since => workload.History.RemovedStores
                .Where(store => store.Removal.Overlaps(since, workload.History.Now)).SelectMany(store => store.Keys)
                .Any(key => key.Bucket == Bucket && key.Key.EndsWith(Encoding.UTF8.GetBytes(id))),
        })];
        if (hasSequencer) _projections = new(cluster, workload, _histories, _purges);
        foreach (var app in _apps) Start(app, cluster, hasSequencer);
    }

    /// <inheritdoc cref="Incarnation.IsCompacting"/>
    public bool IsCompacting { get; init; }

    public IEnumerable<Violation> Violations =>
        _histories.SelectMany(history => history.Violations).Concat(_projections?.Violations ?? []);

    public Task RunAsync() => Task.WhenAll(
    [
        .. _histories.Select(history => RepeatAsync(() => LiveAsync(history))),
        .. _histories.Take(SharedIds).Select(history => RepeatAsync(() => LiveAsync(history))),
        RepeatAsync(() => LiveAsync(_histories[_random.Next(Ids)], life => life.HasRecovered, writes: false)),
        RepeatAsync(StrikeAsync),
        _projections is null ? Task.CompletedTask : ProjectAsync(_projections),
        _changesN ? RepeatAsync(ChangeNAsync) : Task.CompletedTask,
    ]);

    /// <summary>Call once the replicas have converged. Each actor must recover and persist again.</summary>
    public async Task CheckAsync()
    {
        foreach (var history in _histories)
        {
            var life = await LiveAsync(history, life => life.HasPersisted);
            history.Require(life.HasPersisted, () => $"or a write fails after all faults: {life.Failure?.Message}");
            await LiveAsync(history, life => life.HasRecovered, writes: false);
        }
        if (_projections is not null) await _projections.CheckAsync(_apps[0]);
    }

    /// <summary>Recovers each actor in another cluster: a linked one that has converged, or a restored one.</summary>
    public async Task CheckCopyAsync(SimCluster copy, bool isRestored)
    {
        var app = copy.AddProcess("app");
        Start(app, copy, hasSequencer: isRestored && _projections is not null);
        foreach (var history in _histories)
        {
            var life = new Incarnation(history, LoadsSnapshot: true) { IsRestored = isRestored, HasQuickPurges = _purges };
            app.System!.ActorOf(Props.Create<Entity>(life, _random));
            while (life is { HasRecovered: false, HasStopped: false }) await PauseAsync(0.1);
            history.Require(life.HasRecovered || life.IsOvertaken, () => $"fails in {app.Site}: {life.Failure?.Message}");
        }
        if (isRestored && _projections is not null) await _projections.CheckRestoredAsync(app, copy);
        app.Kill();
    }

    private async Task ProjectAsync(Projections projections)
    {
        await projections.TurnFeedOnAsync(_cluster.World.Network.Process(_cluster.NameOf("admin")), _cluster);
        await Task.WhenAll(_apps.Select(app => RepeatAsync(() => projections.QueryAsync(app))));
    }

    private async Task ChangeNAsync()
    {
        await PauseAsync(15);
        if (_workload.IsOver || _cluster.Members.FirstOrDefault(node => node.Process.IsAlive) is not { } contact) return;
        var admin = DynamoAdmin.In(_cluster.World.Network.Process(_cluster.NameOf("admin")).System!);
        var n = _random.Next(3, 6);
        _workload.History.Begin(BucketOperator.ChangeOfN).End = _workload.History.Now + 3;
        try
        {
            await admin.ChangeBucketAsync(
                contact.Address, Bucket, options => options with { Quorum = new(n, (n / 2) + 1, (n / 2) + 1) },
                TimeSpan.FromSeconds(3));
        }
        catch (DynamoException)
        {
            // The promise holds whether or not N has changed.
        }
    }

    private async Task RepeatAsync(Func<Task> step)
    {
        while (!_workload.IsOver)
        {
            await step();
            await PauseAsync(_random.Next(2) * 0.5);
        }
    }

    private async Task<Incarnation> LiveAsync(
        JournalHistory history, Func<Incarnation, bool>? isDone = null, bool writes = true)
    {
        var app = _apps[_random.Next(_apps.Length)];
        var life = new Incarnation(history, writes || _random.Next(2) == 0)
        {
            IsCompacting = IsCompacting,
            HasQuickPurges = _purges,
        };
        var (process, actor) = (app.Life, app.System!.ActorOf(Props.Create<Entity>(life, _random)));
        isDone ??= _ => _workload.IsOver || _random.Next(12) == 0;
        while (IsAlive() && !isDone(life))
        {
            await PauseAsync(0.6);
            if (writes && life.HasRecovered && IsAlive()) actor.Tell(Entity.Step, ActorRefs.NoSender);
            await PauseAsync(0.003);
        }
        if (IsAlive()) app.System!.Stop(actor);
        while (IsAlive()) await PauseAsync(0.003);
        return life;

        bool IsAlive() => app.Life == process && !life.HasStopped;
    }

    private async Task StrikeAsync()
    {
        await PauseAsync(5);
        var (app, network) = (_apps[_random.Next(_apps.Length)], _cluster.World.Network);
        var node = _cluster.Nodes[_random.Next(_cluster.Nodes.Count)].Id.Name;
        if (_random.Next(2) == 0) app.Pause();
        else network.Cut(app.Name, node);
        // A standby takes over after four seconds.
        await PauseAsync(_random.Next(2) == 0 ? 3 : 8);
        network.Heal(app.Name, node);
        app.Resume();
        if (_random.Next(2) == 0) return;
        app.Kill();
        Start(app, _cluster, _projections is not null);
    }

    private void Start(SimProcess app, SimCluster cluster, bool hasSequencer)
    {
        var config = ConfigurationFactory.ParseString($$"""
            {{cluster.Links}}
            akka { log-dead-letters = off, remote.retry-gate-closed-for = 100ms }
            akka.persistence {
              journal.plugin = "{{DynamoPersistence.JournalId}}"
              snapshot-store.plugin = "{{DynamoPersistence.SnapshotStoreId}}"
              journal.dynamo { value-bytes = {{Entity.ValueBytes}}B, purge-delay = {{(_purges ? "1s" : "10m")}} }
              journal.dynamo {
                bucket = {{Bucket}}
                sequencer = {{(hasSequencer ? "on" : "off")}}
                event-adapters.tagger = "{{typeof(Tagger).AssemblyQualifiedName}}"
                event-adapter-bindings { "System.Byte[]" = tagger }
              }
            }
            """);
        var system = app.Start(
            config.WithFallback(DynamoPersistence.DefaultConfig).WithFallback(WireConfig.Fallback)
                .WithFallback(Akka.Persistence.Persistence.DefaultConfig()),
            $"dynamo-client-{app.Name}-{app.Life}");
        var options = new DynamoClientOptions
        {
            Contacts = [.. cluster.Nodes.Select(node => node.Address)],
            ResendsPuts = _random.Next(2) == 0,
        };
        DynamoPersistence.UseClient(system, DynamoClient.In(system, options, _cluster.Stream(system.Name)));
        Akka.Persistence.Persistence.Instance.Apply(system).JournalFor(DynamoPersistence.JournalId);
    }

    private Task PauseAsync(double maxSeconds) =>
        _workload.PauseAsync(TimeSpan.FromSeconds(maxSeconds * _random.NextDouble()));
}
