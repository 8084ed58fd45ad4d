using Dynamo.Core.Ring;
using Dynamo.Simulation.Tests.Backups;
using Dynamo.Simulation.Tests.Disasters;
using Dynamo.Simulation.Tests.Journals;
using Dynamo.Simulation.Tests.Links;
using Dynamo.Simulation.Tests.Liveness;
using Dynamo.Simulation.Tests.Swarm;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>
/// One run of the workload on one or more sites, with the applications and operators that its scenario has: set-up,
/// faults, healing and judgement. The applications and most operators work in the first site, the host.
/// </summary>
internal sealed class ClusterRun
{
    private const int MaxRebuilds = 2;
    private readonly SimWorld _world;
    private readonly Random _random;
    private readonly Scenario _scenario;
    private readonly History _history;
    private readonly SimSite[] _sites;
    private readonly LinkedSites? _links;
    private readonly List<(SimSite Site, Application App)> _apps = [];
    private readonly List<Task> _running = [];

    // What the operators have found so far.
    private readonly List<Func<IEnumerable<Violation>>> _reports = [];
    private readonly List<Violation> _found = [];
    private readonly SortedSet<string> _pairs = new(StringComparer.Ordinal);
    private Mirror? _mirror;
    private Fleet? _fleet;
    private OldVolume? _volume;
    private BackupOperator? _backups;
    private PointOperator? _points;
    private RestoreOperator? _restores;

    private ClusterRun(int seed, Scenario kind)
    {
        _world = new SimWorld(seed, kind.KeepsLog) { Mutation = kind.Wire };
        _random = _world.Stream("shape");
        _scenario = kind.Drawn(_random) with { HasGoodClocks = _world.Stream("clocks").Next(2) == 0 };
        if (_scenario is { IsSwarm: true, IsPinned: false } && _world.Stream("registers").Next(2) == 0)
            _scenario = _scenario.WithRegisters();
        (string Name, Scenario Scenario)[] sites = _scenario.Sites == 1 ? [("", _scenario)] : LinkedSites.DrawSites(_scenario, _random);
        var options = Array.ConvertAll(sites, site => SimSite.OptionsOf(site.Scenario, site.Name, _random));
        var shape = options[0].Shape;
        _history = new History(shape.Buckets, () => _world.Now.TotalSeconds)
        {
            Nodes = shape.Nodes + shape.Spares,
            Founders = shape.Nodes,
            // Each of two nodes may measure the others' clocks wrongly by half of dynamo.clock.max-skew.
            ClockError = (2 * _scenario.MaxSkewMs / 1000d) + (_scenario.Sites > 1 ? 2 : 0.5),
            AgreedFrom = _scenario.KeepsNodesUp ? 0 : double.PositiveInfinity,
            Tally = _world.Tally,
            Ended = operation => _world.Note($"{operation}"),
        };
        _sites = [.. sites.Zip(options, (site, its) => new SimSite(_world, site.Scenario, its, _history))];
        _links = _scenario.Sites > 1 ? new LinkedSites(_sites, _scenario) : null;
    }

    private SimSite Host => _sites[0];

    private SimSite[] Survivors => Array.FindAll(_sites, site => !site.IsLost);

    public static SimulationRun Run(int seed, Scenario kind)
    {
        var run = new ClusterRun(seed, kind);
        using (run.Host.Cluster) return run.Run();
    }

    private SimulationRun Run()
    {
        SetUp();
        Start();
        _world.RunFor(_scenario.Length * 0.7);
        if (_scenario.LosesSite) _running.Add(_links!.LoseAsync());
        _world.RunFor(_scenario.Length * 0.3);
        var earlyReaps = _sites.Sum(site => site.Cluster.Reaps);
        Heal();
        Judge();
        var found = _found.Concat(Reported()).ToList();
        if (found.Count == 0) found.AddRange(MeetDisaster());
        return Simulation.Summary(_world, _history, found) with
        {
            RingChanges = _sites.Sum(site => site.RingChanges),
            SuccessiveLosses = Host.Chaos.SuccessiveLosses,
            EarlyReaps = earlyReaps,
            LateReaps = _sites.Sum(site => site.Cluster.Reaps) - earlyReaps,
            Meetings = Host.Chaos.Meetings.Counts,
            OldStores = Host.Cluster.Nodes.Count(n => n.Engine?.SetAside > 0),
            LoadedTrees = Host.Cluster.Nodes.Count(n => n.HadTrees),
            Pairs = [.. _pairs],
        };
    }

    private void SetUp()
    {
        if (_scenario.IsSwarm) _world.Note(SwarmDraw.TextOf(_scenario));
        if (_scenario.HasLastingFaults && _random.Next(4) == 0) Host.RestartFoundersApart();
        Host.Cluster.AwaitFounding();
        // A short run has no time to start them one by one.
        foreach (var spare in Host.Cluster.Nodes.Skip(Host.Cluster.Shape.Nodes).Where(_ => _scenario.IsSwarm)) Host.Cluster.Start(spare);
        foreach (var site in _sites) site.Cluster.MakeBuckets();
        _links?.KeepBucketsLocal();
        if (_scenario is { HasRegisters: true, Wire: not WireMutation.RoundsSkipped })
            Host.MakeLinearizable(Workload.Registers);
        if (_scenario.HasIndex) _apps.Add((Host, Indexes.IndexUsers.In(Host)));
        if (_scenario.HasTenant) _apps.Add((Host, Access.Tenants.In(Host)));
        if (_scenario.HasJournals) _apps.Add((Host, JournalApplication.In(Host)));
        if (_scenario.HasApplications) _apps.Add((Host, Linearizable.Applications.In(Host)));
        if (!_scenario.HasFeed) return;
        var followed = _links?.AnySite() ?? Host;
        var bucket = followed != Host && _scenario.LocalBuckets.Count > 0 ? Workload.Plain : null;
        _mirror = Feeds.Mirrors.Of(followed.Cluster, followed.Workload, _scenario, followed.Chaos.MayHaveLostMajority, bucket);
        _apps.Add((followed, Feeds.Mirrors.ApplicationOf(_mirror)));
    }

    private void Start()
    {
        FirstViolation.Watch(_world, _scenario, () =>
            Survivors[0].Workload.IsOver ? null : HistoryChecker.CheckSoFar(_history).Concat(Reported()));
        _running.Add(Host.WorkAsync());
        _running.Add(Host.WorkOnRegistersAsync());
        if (_links is not null) _running.AddRange(_links.Link());
        _running.AddRange(_sites.Select(site => site.ChangeRingAsync()));
        if (_scenario.ReleasesHold) _running.AddRange(_sites.Select(site => site.ReleaseHoldAsync()));
        _running.AddRange(_apps.Select(app => app.App.RunAsync()));
        StartOperators(Host.Cluster, Host.Workload);
        foreach (var site in _sites.Where(site => _fleet is null && site.Scenario.Faults.Count > 0)) site.Chaos.Begin();
        if (_scenario is { Reaps: true, IsFleet: false, Sites: 1 }) _volume = new(Host.Cluster, Host.Chaos, _scenario.Length);
    }

    private void StartOperators(SimCluster cluster, Workload workload)
    {
        _running.Add(Host.Buckets.RunAsync());
        if (_scenario.SplitsViews) _running.Add(new ViewSplitter(cluster, workload).RunAsync());
        if (_scenario.RestartsNodes)
        {
            var restarts = new RollingRestart(cluster, workload);
            _running.Add(restarts.RunAsync());
            _reports.Add(() => restarts.UnsafeStops);
        }
        if (_scenario.AsksCanStop)
        {
            var probe = new StopProbe(cluster, workload, cluster.Stream("can-stop"));
            _running.Add(probe.RunAsync());
            _reports.Add(() => probe.Violations);
        }
        _fleet = _scenario.IsFleet ? new(cluster, workload, Host.Buckets, cluster.Stream("fleet")) : null;
        _backups = _scenario.BacksUp ? new(cluster, workload, cluster.Stream("backups")) { Prunes = _scenario.Prunes } : null;
        _restores = _scenario.Restores ? new(cluster, workload, cluster.Stream("restores")) : null;
        _points = _scenario.StoresPoints ? new(cluster, workload) : null;
        _running.AddRange(new[] { _fleet?.RunAsync(), _backups?.RunAsync(), _restores?.RunAsync(), _points?.RunAsync() }.OfType<Task>());
    }

    private IEnumerable<Violation> Reported() =>
        _apps.SelectMany(app => app.App.Violations()).Concat(_reports.SelectMany(report => report()));

    // Lasting faults and a fleet's outages end only after their own checks.
    private void Heal()
    {
        var (cluster, chaos) = (Host.Cluster, Host.Chaos);
        foreach (var site in _sites) site.Workload.IsOver = true;
        foreach (var site in Survivors.Where(_ => _fleet is null)) site.Chaos.Heal();
        var lasting = _scenario.HangsDisk ? LastingFaults.HangDisk(cluster, chaos, Host.Workload, _world.Stream("lasting"))
            : _scenario.HasLastingFaults ? LastingFaults.Strike(cluster, chaos, _scenario, _world.Stream("lasting")) : null;
        cluster.Finish(Task.WhenAll(_running));
        foreach (var site in Survivors) site.Cluster.LiftMoveThrottle();
        if (_fleet is not null) _found.AddRange(_fleet.Check());
        if (lasting is not null) _found.AddRange(new LivenessCheck(cluster, Host.Workload, chaos, _mirror!, _world.Stream("probes")).Run());
        FirstViolation.EndIfAmong(_found, _scenario);
        lasting?.Heal();
        // Hints are still draining now.
        if (_scenario is not { Drops: true, Sites: 1 } || (_scenario.Focus != Step.Scratch && _random.Next(3) > 0)) return;
        Await(Host.Suspicions);
        cluster.Finish(Host.Buckets.DropAsync());
    }

    private void Judge()
    {
        var obstacles = Converge();
        _history.Tally.Judges(Rule.Convergence);
        foreach (var site in Survivors) site.Stores.ReadAll(key => Holds(site, key));
        _found.AddRange(HistoryChecker.Check(_history));
        _found.AddRange(obstacles.Concat(obstacles.Length > 0 ? Survivors.SelectMany(site => site.Views()) : [])
            .Select(text => new Violation(Rule.Convergence, text)));
        _found.AddRange(Survivors.SelectMany(site => site.Stores.ReportedLosses()));
        _found.AddRange(_restores?.Check() ?? []);
        _found.AddRange(_points?.Check() ?? []);
        if (obstacles.Length == 0) JudgeApplications();
        _found.AddRange(_links?.Leaks() ?? []);
        // An undo is no operation of the history, so it comes after the history's judgement.
        if (_scenario.Undoes && obstacles.Length == 0) _found.AddRange(UndoCourses.UndoBesideLaterWrites(Host.Cluster, Host.Workload));
        if (_backups is null) return;
        // This check leaves nodes down.
        if (obstacles.Length == 0) _found.AddRange(_backups.CheckLiveness());
        _found.AddRange(_backups.CheckContents().Concat(_backups.CheckPruning()));
        if (_scenario.Rebuilds) JudgeRebuilds(_backups);
    }

    /// <returns>The reasons why the sites have not converged, or do not serve.</returns>
    private string[] Converge()
    {
        var healedAt = _world.Now;
        var obstacles = Await(Unsettled);
        if (obstacles.Length == 0 && _volume?.TryPutBack() == true) obstacles = Await(Unsettled);
        if (obstacles.Length > 0) return obstacles;
        // Clients learn that all nodes are up, and data whose tombstone was reaped too early comes back.
        _world.RunFor(TimeSpan.FromSeconds(_scenario.Reaps ? 10 : 3));
        var (healed, asked) = (_history.Operations.Count, Survivors[0]);
        _history.AgreedFrom = Math.Min(_history.AgreedFrom, _history.Now);
        asked.Cluster.Finish(asked.AskAllAsync(key => Holds(asked, key)));
        return
        [
            .. _history.Operations.Skip(healed).Where(o => o.Ending is Ending.Unknown or Ending.NoEffect)
                .Where(o => !_history.Tally.Excuses(Rule.Convergence, Excuse.ResentPut, o.MayRepeat))
                .Select(o => $"a request failed after all faults: {o}"),
            .. Await(Differences),
        ];

        IEnumerable<string> Differences() =>
            Survivors.SelectMany(site => site.Stores.Obstacles()).Concat(_links?.Obstacles(healedAt) ?? []);

        IEnumerable<string> Unsettled() => Differences().Concat(Survivors.SelectMany(site => site.Suspicions()));
    }

    private void JudgeApplications()
    {
        var done = _history.Operations.Where(o => o.IsOk).Select(o => o.Verb).ToHashSet();
        if (done.Contains(Verb.Drop)) _world.Actions.Add(OperatorAction.Drop);
        if (_history.Periods.Any(period => period.Name == BucketOperator.ChangeOfN) && done.Contains(Verb.SetQuorum))
            _world.Actions.Add(OperatorAction.ChangeN);
        OperatorAction[] actions = [.. _world.Actions];
        Cover(SwarmDraw.TopologyOf(_scenario).Concat(_history.Keys.SelectMany(SwarmDraw.FeaturesOf)), actions);
        foreach (var (_, app) in _apps.Where(app => !app.Site.IsLost))
        {
            if (Judges(app.CheckAsync)) Cover([app.Feature], actions);
        }
        if (_links is null || _apps.TrueForAll(app => app.App.Feature == Feature.Feed)) return;
        // The applications' last writes are still on their way.
        _found.AddRange(_links.Sync());
        foreach (var (_, app) in _apps)
            foreach (var linked in Survivors.Except([Host])) Host.Cluster.Finish(app.CheckLinkedAsync(linked));
    }

    // The history has been judged, because these incidents lose more than it allows. Backups end with their own.
    private IReadOnlyList<Violation> MeetDisaster()
    {
        var (cluster, random) = (Host.Cluster, _world.Stream("disaster"));
        if (_scenario is not { IsSwarm: true, Sites: 1, BacksUp: false } || cluster.IsVolatile) return [];
        NodeId[] ring = [.. cluster.State.RingMembers];
        if (cluster.Shape.Nodes == 1 && ring.Length > 1 && ring.Contains(cluster.Nodes[0].Id))
            return new FounderOperator(cluster).RunIncident();
        if (ring.Length < 3 || random.Next(3) > 0) return [];
        return new TwinCluster(cluster).RunIncident(random, fromCopies: random.Next(2) == 0, work: () => { });
    }

    private void JudgeRebuilds(BackupOperator backups)
    {
        foreach (var site in _sites) site.Chaos.Destroy();
        // The last backup was made in a calm, so it is restored only if there are few others.
        foreach (var backup in backups.Restorable.Take(MaxRebuilds))
        {
            using var rebuild = new Rebuild(Host.Cluster, backup);
            if (rebuild.TryRestore(backups.Target) is { } failure)
            {
                _found.Add(failure);
                continue;
            }
            _found.AddRange(_history.Keys.Select(rebuild.Check).OfType<Violation>().Take(3));
            var restored = _history.Keys.Where(key => backup.Records.ContainsKey(key.Stored));
            Cover(SwarmDraw.TopologyOf(_scenario).Concat(restored.SelectMany(SwarmDraw.FeaturesOf)), OperatorAction.Rebuild);
            foreach (var (_, app) in _apps)
            {
                if (Judges(() => app.CheckRestoredAsync(rebuild.Cluster, backup.Manifest))) Cover([app.Feature], OperatorAction.Rebuild);
            }
            var last = backups.Restorable.Last();
            if (_scenario.HasRegisters && last != backup)
                _found.AddRange(rebuild.Merge(backups.Target, last, Workload.Registers).Take(3));
        }
    }

    /// <returns>Some rule has judged something during the check.</returns>
    private bool Judges(Func<Task> check)
    {
        var before = _world.Tally.Total;
        Host.Cluster.Finish(check());
        return _world.Tally.Total > before;
    }

    private void Cover(IEnumerable<Feature> features, params OperatorAction[] actions) =>
        _pairs.UnionWith(features.Distinct().SelectMany(_ => actions, PairCoverage.Pair));

    private bool Holds(SimSite site, Key key) => site == Host || !_scenario.LocalBuckets.Contains(key.Bucket);

    private string[] Await(Func<IEnumerable<string>> obstacles) => Simulation.Await(Host.Cluster, _scenario, obstacles);
}
