using Dynamo.Client;
using Dynamo.Core.Buckets;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Links;

/// <summary>
/// One run in which operators use every command of linked sites, under faults of nodes and of the WAN. The oracle reads the
/// stores. <see cref="ClusterRun"/> has the full workload.
/// </summary>
internal sealed class OperatedRun
{
    private static readonly TimeSpan Length = TimeSpan.FromSeconds(30);
    private static readonly Fault[] Faults =
        [Fault.Crash, Fault.Stop, Fault.Stop, Fault.Pause, Fault.CutOff, Fault.NoRoom, Fault.LostDisk];

    private readonly SimWorld _world;
    private readonly Random _random;
    private readonly Scenario _scenario;
    private readonly History _history;
    private readonly Ledger _ledger;
    private readonly OperatedSite[] _sites;

    private OperatedRun(int seed, Scenario kind)
    {
        _world = new SimWorld(seed, kind.KeepsLog) { Mutation = kind.Wire };
        _random = new Random(_world.Random.Next());
        _scenario = kind with { Reaps = true, Faults = Faults };
        _history = new History(new Dictionary<string, BucketOptions>(), () => _world.Now.TotalSeconds) { Tally = _world.Tally };
        _ledger = new Ledger(_world);
        string[] names = ["east", "west", "north"];
        _random.Shuffle(names);
        _sites = [.. names.Take(_random.Next(2, 4)).Select(Start)];
    }

    private OperatedSite First => _sites[0];

    private bool HasFaults => !NeedsCalm(_scenario.Wire);

    /// <summary>Faults and unlinks hide these mutations: they start proofs of their own, or make the command fail.</summary>
    public static bool NeedsCalm(WireMutation mutation) =>
        mutation is WireMutation.SyncsProveNothing or WireMutation.ChangesSeemConfirmed or WireMutation.CleanStopsIgnored;

    public static SimulationRun Run(int seed, Scenario kind)
    {
        var run = new OperatedRun(seed, kind);
        using (run.First.Cluster) return run.Run();
    }

    private SimulationRun Run()
    {
        var (app, links, commands) = (
            new SiteApplication(_ledger, _sites, NewRandom()), new LinkOperator(_world, _ledger, _sites, NewRandom()),
            new SiteOperator(_world, _ledger, _sites, NewRandom()));
        _world.RunFor(TimeSpan.FromSeconds(6));
        FirstViolation.Watch(_world, _scenario, () => _ledger.Violations);
        First.HasJoined = true;
        Finish(First.Admin.SetBucketDatacentersAsync(First.Contact, Ledger.Home, [First.Name], OperatedSite.Patience));
        for (var i = 0; i < 40; i++) Finish(app.PutAsync(First.Client, i % 4 == 0 ? Ledger.Home : Ledger.Shop));
        foreach (var site in _sites[1..].Where(_ => _random.Next(3) == 0)) Finish(app.PutAsync(site.Client, "own"));
        foreach (var site in _sites.Where(_ => HasFaults && _random.Next(3) == 0)) site.Chaos.Begin();
        var followed = _sites[_random.Next(_sites.Length)];
        var workload = new Workload(_history, [], _world.Delay);
        var mirror = Feeds.Mirrors.Of(
            followed.Cluster, workload, _scenario, (_, _) => followed.RolledBackAt is not null, Ledger.Shop);
        var working = Task.WhenAll([
            .. _sites.Select(app.RunAsync), app.RunWithFailoverAsync(), links.RunAsync(Length), commands.RunAsync(),
                DisturbWanAsync(), mirror.RunAsync()]);
        _world.RunFor(Length);
        _ledger.IsOver = workload.IsOver = true;
        foreach (var site in _sites.Where(site => !site.IsDestroyed)) site.Chaos.Heal();
        Finish(working);
        _world.RunFor(TimeSpan.FromSeconds(6));
        Finish(links.CheckAsync());
        CheckStores(links.Group, commands);
        // A site refuses reads while it is being seeded, and says so.
        var warnings = followed.IsDestroyed ? null : First.Cluster.Run(followed.WarningsAsync(), OperatedSite.Patience);
        if (links.Group.Contains(followed) && warnings?.Contains("being seeded", StringComparison.Ordinal) != true)
            foreach (var (rule, text) in First.Cluster.Run(mirror.CheckAsync(), TimeSpan.FromMinutes(5)))
                _ledger.Report(rule, text);
        CheckProgress(links.Group, commands);
        foreach (var node in _sites.SelectMany(site => site.Cluster.Nodes))
        {
            node.NoteFailure();
            if (node.Failure is { } failure) _ledger.Report(Rule.Convergence, failure);
        }
        return Simulation.Summary(_world, _history, _ledger.Violations) with
        {
            Acked = _ledger.Keys.Count(key => key.Origin is not null),
        };
    }

    private OperatedSite Start(string name)
    {
        var settings = Simulation.SettingsOf(_scenario, _random);
        var cluster = new SimCluster(
            _world, new SimOptions(Nodes: _random.Next(4) == 0 ? 4 : 3, Partitions: 4, Overrides: settings)
            {
                Site = name,
                HasColdReads = true,
                Grace = _scenario.Grace,
                MoveRate = "1MiB",
            });
        return new(name, cluster, new Chaos(cluster, _random, _scenario, _history));
    }

    private async Task DisturbWanAsync()
    {
        while (HasFaults && !_ledger.IsOver)
        {
            await _world.Delay(TimeSpan.FromSeconds(25 * _random.NextDouble()));
            using var cut = _world.Network.Wan.Isolate(_sites[_random.Next(_sites.Length)].Name);
            await _world.Delay(TimeSpan.FromSeconds(5 * _random.NextDouble()));
        }
    }

    private void CheckStores(OperatedSite[] group, SiteOperator commands)
    {
        foreach (var site in _sites.Where(site => !site.IsDestroyed))
        {
            _world.Tally.Judges(Rule.BucketStays, site.HasJoined && !commands.HomeSites.Contains(site));
            _world.Tally.Judges(Rule.DeletedStaysDeleted, group.Contains(site) && _ledger.Keys.Exists(key => key.DeletedIn == site));
            foreach (var key in _ledger.Keys.Where(key => !site.Held(key.Key).IsDeleted))
            {
                // A site is bound by the list from the moment that its link has succeeded.
                if (key.Bucket == Ledger.Home && !commands.HomeSites.Contains(site) && key.SentBeforeLinkTo != site)
                    _ledger.Report(Rule.BucketStays, $"{site} holds {key}");
                if (group.Contains(site)) commands.JudgeRevival(key, site);
            }
            foreach (var key in _ledger.Keys.Where(key => key.Origin == site && !key.MayBeDeleted))
            {
                if (_world.Tally.Judges(Rule.Durable) && site.Held(key.Key).IsDeleted
                    && !_world.Tally.Excuses(Rule.Durable, Excuse.OldCopy, key.MissingFromCopyOf == site))
                    _ledger.Report(Rule.Durable, $"{site} has lost {key}");
            }
        }
    }

    // A sync must end in a calm, also while one node of each site is stopped. A lost site that is still linked holds up none.
    private void CheckProgress(OperatedSite[] group, SiteOperator commands)
    {
        foreach (var stops in new[] { false, true })
        {
            foreach (var site in group.Where(_ => stops && _random.Next(2) == 0))
            {
                Simulation.Await(site.Cluster, _scenario, () =>
                    site.Cluster.Members.Where(n => n.Engine!.Figures.Hints > 0).Select(n => n.Id.Name));
                site.Cluster.Stop(site.Cluster.Nodes[_random.Next(site.Cluster.Nodes.Count)], () => { });
                _world.RunFor(TimeSpan.FromSeconds(5));
                for (var i = 0; i < 8; i++)
                    Finish(site.Client.TryPutAsync(_ledger.Add(Ledger.Shop).Key, new byte[1], DynamoContext.None));
            }
            foreach (var pair in group.SelectMany((one, i) => group[(i + 1)..].Where(one.IsLinkedTo), ValueTuple.Create))
            {
                _world.Tally.Judges(Rule.Progress);
                string? failure = "";
                for (var attempts = 0; attempts < 3 && failure is not null; attempts++, _world.RunFor(TimeSpan.FromSeconds(1)))
                    failure = First.Cluster.Run(commands.SyncAsync(pair, TimeSpan.FromSeconds(20), merges: true),
                        TimeSpan.FromMinutes(5));
                if (failure is null) continue;
                var warnings = First.Cluster.Run(Task.WhenAll(pair.Item1.WarningsAsync(), pair.Item2.WarningsAsync()),
                    OperatedSite.Patience);
                _ledger.Report(Rule.Progress, $"{pair} do not sync{(stops ? " beside a stopped node" : "")}: {failure}; "
                    + string.Join("; ", warnings.SelectMany(text => $"{text}".Split('\n')).Distinct()));
                return;
            }
        }
    }

    private Random NewRandom() => new(_random.Next());

    private void Finish(Task task) => First.Cluster.Finish(task);
}
