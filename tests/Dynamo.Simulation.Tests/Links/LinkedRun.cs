using System.Collections.Immutable;
using Dynamo.Actors.Links;
using Dynamo.Client.Admin;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Links;

/// <summary>
/// One run with two or three data centres. Each has its own shape, workers and chaos, and all write the same keys. Sites
/// are linked under load, empty or not; the WAN is cut and throttled; one site may be destroyed or unlinked.
/// </summary>
internal sealed class LinkedRun
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private readonly SimWorld _world;
    private readonly Random _random;
    private readonly Scenario _scenario;
    private readonly History _history;
    private readonly Member[] _sites;
    private readonly List<Task> _working = [];
    private readonly bool _keepsScratch;
    private bool _isOver;

    private LinkedRun(int seed, Scenario kind)
    {
        _world = new SimWorld(seed, kind.KeepsLog) { Mutation = kind.Wire };
        _random = new Random(_world.Random.Next());
        _scenario = OneIn(3) ? kind with { Reaps = true, Focus = Step.Delete } : kind;
        _scenario = _scenario with { ChangesN = seed % 4 == 0 };
        _keepsScratch = seed % 3 == 1;
        _history = new History(Workload.BucketsOf(() => BucketOptions.Default), () => _world.Now.TotalSeconds)
        {
            ClockError = (2 * _scenario.MaxSkewMs / 1000d) + 2,
            Tally = _world.Tally,
            Ended = operation => _world.Note($"{operation}"),
        };
        string[] names = ["east", "west", "north"];
        _random.Shuffle(names);
        _sites = [.. names.Take(OneIn(3) ? 3 : 2).Select(Start)];
    }

    private Member Host => _sites[0];

    private Member[] Survivors => Array.FindAll(_sites, site => !site.Site.IsLost);

    public static SimulationRun Run(int seed, Scenario kind)
    {
        var run = new LinkedRun(seed, kind);
        using (run.Host.Cluster) return run.Run();
    }

    private SimulationRun Run()
    {
        _world.RunFor(TimeSpan.FromSeconds(3));
        foreach (var site in _sites) site.Cluster.MakeBuckets();
        if (_keepsScratch)
            Finish(Host.Admin.SetBucketDatacentersAsync(Contact(Host), Workload.Scratch, [Host.Name], Patience));
        FirstViolation.Watch(_world, _scenario, () => _isOver ? null : HistoryChecker.CheckSoFar(_history));
        Work(Host);
        foreach (var site in _sites[1..]) Link(site);
        foreach (var site in _sites) Disturb(site);
        _working.Add(Simulation.BucketOperatorOf(Host.Cluster, Host.Workload, _scenario).RunAsync());
        _working.Add(DisturbWanAsync());
        var followed = _sites[_random.Next(_sites.Length)];
        var mirror = Feeds.Mirrors.Of(followed.Cluster, followed.Workload, _scenario, followed.Chaos.MayHaveLostMajority,
            _keepsScratch && followed != Host ? Workload.Plain : null);
        _working.Add(mirror.RunAsync());
        _world.RunFor(_scenario.Length * 0.7);
        if (OneIn(3)) Lose(_sites[_random.Next(_sites.Length)]);
        _world.RunFor(_scenario.Length * 0.3);
        _isOver = true;
        foreach (var site in _sites) site.Workload.IsOver = true;
        foreach (var site in Survivors) site.Chaos.Heal();
        var early = _sites.Sum(site => site.Cluster.Reaps);
        Finish(Task.WhenAll(_working));
        var violations = Check();
        if (violations.Count == 0 && !followed.Site.IsLost)
            violations.AddRange(Host.Cluster.Run(mirror.CheckAsync(), TimeSpan.FromMinutes(5)));
        return Simulation.Summary(_world, _history, violations) with
        {
            EarlyReaps = early,
            LateReaps = _sites.Sum(site => site.Cluster.Reaps) - early,
        };
    }

    private Member Start(string name)
    {
        var (nodes, changesRing) = (_random.Next(3, 5), OneIn(4));
        var shape = new Shape(changesRing ? 5 : nodes, changesRing ? 1 : 0, Partitions: 8, Draw());
        shape = shape with { Buckets = Workload.BucketsOf(Draw).ToImmutableSortedDictionary() };
        var settings = Simulation.SettingsOf(_scenario, _random)
            + $"dynamo.links.journal-bytes = {(OneIn(3) ? 200 : 1 << 20)}\n";
        _world.Note($"{name}: {shape}; {settings}");
        var cluster = new SimCluster(_world, new SimOptions(SyncsCommits: !OneIn(3), Overrides: settings)
        {
            Site = name,
            Shape = shape,
            Grace = _scenario.Grace,
            HasColdReads = true,
            MoveRate = "1MiB",
        });
        var site = new Site(name, shape.Buckets, cluster.Nodes.Count);
        site.Arrived(Rule.AwaitedWrites, reportedAt: 0, write => write.Reached.Contains(name));
        IEndpoint[] endpoints = [Simulation.Endpoint(1, cluster, _scenario)];
        var workload = new Workload(_history, endpoints, _world.Delay,
            site)
        { MaxPause = _scenario.MaxPause, Focus = _scenario.Focus };
        return new(site, cluster, workload, new Chaos(cluster, _random, _scenario, _history), cluster.Admin("watcher"));

        BucketOptions Draw() => BucketOptions.Default with
        {
            Quorum = _random.GetItems<QuorumRules>([new(3, 2, 2), new(3, 2, 2), new(2, 1, 2), new(3, 1, 3), new(3, 3, 1)],
                1)[0],
        };
    }

    private void Work(Member site) => _working.AddRange(
        Enumerable.Range(0, 5).Select(i => new Worker(site.Workload, i, site.Cluster.Stream($"worker {i}")).RunAsync()));

    private void Link(Member site)
    {
        var isEmpty = _keepsScratch || OneIn(2);
        if (!isEmpty) Work(site);
        _world.RunFor(TimeSpan.FromSeconds(3));
        var start = _history.Now;
        Finish(Host.Admin.LinkAsync(Contact(Host), Contact(site), Patience));
        if (!isEmpty) return;
        // Without its source a seeding ends early. OperatedRun checks that the site then says so.
        site.Site.Arrived(Rule.SeededReads, _history.Now, write =>
            write.Site == Host.Site && write.End < start && !site.MayLackSource);
        Work(site);
    }

    private void Disturb(Member site)
    {
        if (OneIn(2)) site.Chaos.Begin();
        if (site.Cluster.Shape.Spares > 0)
            _working.Add(new RingOperator(site.Cluster, site.Chaos, site.Workload, "operator", new Random(_random.Next()))
                .RunAsync());
        _working.Add(WatchAsync(site));
    }

    private async Task DisturbWanAsync()
    {
        for (var wan = _world.Network.Wan; !_isOver; wan.BytesPerSecond = double.PositiveInfinity)
        {
            await PauseAsync(10);
            var (isSlow, one) = (OneIn(4), _sites[_random.Next(_sites.Length)]);
            var period = _history.Begin(isSlow ? Chaos.SlowWan : Chaos.WanCut);
            _world.Note($"{period.Name} {one.Name}");
            if (isSlow) wan.BytesPerSecond = 40_000;
            else foreach (var other in _sites.Except([one]).Take(_random.Next(1, 3))) wan.Cut(one.Name, other.Name);
            await PauseAsync(12);
            wan.Heal();
            period.End = _history.Now;
        }
    }

    private async Task WatchAsync(Member site)
    {
        for (; !_isOver && !site.Site.IsLost; await PauseAsync(2)) await ReadPointsAsync(site);
    }

    // Every recovery point that an operator sees becomes a promise.
    private async Task<DatacenterInfo?> ReadPointsAsync(Member site)
    {
        var info = await NodeQuestions.MaybeAsync(() => site.Admin.DatacenterAsync(Contact(site), Timeout));
        foreach (var link in info?.Links ?? [])
        {
            var peer = _sites.Single(other => other.Name == link.Name).Site;
            _world.Note($"{site.Name} to {peer}: lag {link.Lag}, back {link.ReceivedLag} {link.Failure}");
            Promise(site.Site, peer, _history.Now - link.Lag?.TotalSeconds);
            Promise(peer, site.Site, _history.Now - link.ReceivedLag?.TotalSeconds);
        }
        return info;

        void Promise(Site from, Site to, double? point) =>
            to.Arrived(Rule.RecoveryPoint, _history.Now, write => write.Site == from && write.End < point);
    }

    private void Lose(Member site)
    {
        var first = _sites.First(other => other != site);
        _history.Begin(Chaos.SiteLoss);
        _world.Note($"{Chaos.SiteLoss} {site.Name}");
        site.Site.IsLost = true;
        foreach (var other in _sites.Where(other => site == Host || other == site))
            other.MayLackSource = Host.Cluster.Run(ReadPointsAsync(other), Patience) is not { IsSeeding: false };
        // Otherwise it runs on, and must not disturb the others.
        if (OneIn(2))
        {
            site.Workload.IsOver = true;
            site.Chaos.Destroy();
        }
        else
        {
            site.Chaos.Heal();
        }
        _working.Add(GiveUpAsync(first, site));
    }

    // The operator repeats the command until it succeeds once.
    private async Task GiveUpAsync(Member by, Member lost)
    {
        for (; ; await PauseAsync(8))
        {
            var order = by.Admin.ForceUnlinkAsync(Contact(by), lost.Name, Patience);
            await order.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_world.Tally.Judges(Rule.TrueCommands, order.IsCompletedSuccessfully)) return;
        }
    }

    private List<Violation> Check()
    {
        var healedAt = _world.Now;
        var copies = Array.ConvertAll(
            Survivors, site => new Convergence(site.Cluster, _history, _scenario.Reaps) { Site = site.Site });
        var obstacles = Simulation.Await(Host.Cluster, _scenario, Obstacles);
        // Data whose tombstone was reaped too early comes back.
        _world.RunFor(TimeSpan.FromSeconds(_scenario.Reaps ? 10 : 0));
        foreach (var (site, convergence) in Survivors.Zip(copies)) convergence.ReadAll(key => site == Host || IsShared(key));
        return
        [
            .. HistoryChecker.Check(_history),
            .. obstacles.Select(text => new Violation(Rule.Convergence, text)),
            .. from node in _sites[1..].SelectMany(site => site.Cluster.Members)
               where _world.Tally.Judges(Rule.BucketStays, _keepsScratch)
                   && node.Engine!.BucketSizes("", 100).Any(size => size.Bucket == Workload.Scratch)
               select new Violation(Rule.BucketStays, $"{node.Id} holds keys of {Workload.Scratch}"),
        ];

        bool IsShared(Key key) => !_keepsScratch || key.Bucket != Workload.Scratch;

        IEnumerable<string> Obstacles()
        {
            foreach (var obstacle in copies.SelectMany(site => site.Obstacles())) yield return obstacle;
            foreach (var key in _history.Keys.Where(IsShared))
            {
                if (copies.Select(site => site.SetOf(key)).Distinct().ToArray() is [var one, var other, ..])
                    yield return $"{key}: one site holds {one}, another {other}";
            }
            foreach (var site in Survivors)
            {
                var info = Host.Cluster.Run(ReadPointsAsync(site), Patience);
                if (info is not { IsSeeding: false } || info.Links.Count != Survivors.Length - 1)
                    yield return $"{site.Name} is not linked";
                foreach (var link in info?.Links.Where(link => !(link.Lag < _world.Now - healedAt)) ?? [])
                    yield return $"{site.Name} to {link.Name}: the lag is {link.Lag} {link.Failure}";
            }
        }
    }

    private NodeAddress Contact(Member site) =>
        _world.Random.GetItems([.. site.Cluster.Members.DefaultIfEmpty(site.Cluster.Nodes[0])], 1)[0].Address;

    private Task PauseAsync(double maxSeconds) => _world.Delay(TimeSpan.FromSeconds(maxSeconds * _random.NextDouble()));

    private void Finish(Task task) => Host.Cluster.Finish(task);

    private bool OneIn(int chances) => _random.Next(chances) == 0;

    private sealed record Member(Site Site, SimCluster Cluster, Workload Workload, Chaos Chaos, DynamoAdmin Admin)
    {
        public string Name => $"{Site}";

        /// <summary>It was still being seeded when it, or its source, was given up.</summary>
        public bool MayLackSource { get; set; }
    }
}
