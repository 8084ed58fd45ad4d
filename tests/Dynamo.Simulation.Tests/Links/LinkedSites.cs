using Dynamo.Client.Admin;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Links;

/// <summary>
/// The links between the two or three sites of a <see cref="ClusterRun"/>, which all write the same keys. Sites are linked
/// under load, empty or not; the WAN is cut and throttled; one site may be destroyed or unlinked.
/// </summary>
internal sealed class LinkedSites(SimSite[] sites, Scenario scenario)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private readonly SimWorld _world = sites[0].Cluster.World;
    private readonly History _history = sites[0].Workload.History;
    private readonly Random _random = sites[0].Cluster.World.Stream("links");

    // The sites that were still being seeded when they, or their source, were given up.
    private readonly HashSet<SimSite> _mayLackSource = [];

    private SimSite Host => sites[0];

    private SimSite[] Survivors => Array.FindAll(sites, site => !site.IsLost);

    private bool IsOver => Survivors[0].Workload.IsOver;

    /// <summary>The scenario "linked" of one seed.</summary>
    public static Scenario Draw(Scenario linked, Random random)
    {
        var reaps = random.Next(3) == 0;
        return linked with
        {
            Reaps = reaps,
            Focus = reaps ? Step.Delete : null,
            ChangesN = random.Next(4) == 0,
            Sites = random.Next(3) == 0 ? 3 : 2,
            LocalBuckets = random.Next(3) == 0 ? [Workload.Scratch] : [],
            LosesSite = random.Next(3) == 0,
        };
    }

    /// <summary>Each site has its own size, ring changes and faults. In a swarm, the host has those that are drawn already.</summary>
    public static (string Name, Scenario Scenario)[] DrawSites(Scenario run, Random random)
    {
        string[] names = ["east", "west", "north"];
        random.Shuffle(names);
        return [.. names.Take(run.Sites).Select((name, i) => (name, run.IsSwarm && i == 0 ? run : DrawSite()))];

        Scenario DrawSite()
        {
            var changesRing = !run.IsSwarm && random.Next(4) == 0;
            return run with
            {
                Nodes = run.IsSwarm ? random.Next(1, 4) : changesRing ? 5 : random.Next(3, 5),
                ChangesRing = changesRing,
                Faults = random.Next(2) == 0 ? run.Faults : [],
            };
        }
    }

    public SimSite AnySite() => sites[_random.Next(sites.Length)];

    public void KeepBucketsLocal()
    {
        foreach (var bucket in scenario.LocalBuckets)
            Host.Cluster.Finish(Host.Admin.SetBucketDatacentersAsync(Contact(Host), bucket, [Host.Cluster.Name], Patience));
    }

    /// <summary>Links each site to the host, which is under load.</summary>
    /// <returns>The other sites' workers, the WAN's faults, and the operators who watch the recovery points.</returns>
    public Task[] Link()
    {
        foreach (var site in sites)
            SiteOf(site).Arrived(Rule.AwaitedWrites, reportedAt: 0, write => write.Reached.Contains(site.Cluster.Name));
        Task[] working = [.. sites.Skip(1).Select(Link)];
        return [.. working, .. sites.Select(WatchAsync), scenario.Faults.Count > 0 ? DisturbWanAsync() : Task.CompletedTask];
    }

    /// <summary>Destroys a site or leaves it running, and gives it up.</summary>
    public Task LoseAsync()
    {
        // A swarm's applications and operators need the host.
        var lost = scenario.IsSwarm ? sites[^1] : AnySite();
        _history.Begin(Chaos.SiteLoss);
        _world.Note($"{Chaos.SiteLoss} {lost.Cluster.Name}");
        SiteOf(lost).IsLost = true;
        _mayLackSource.UnionWith(sites.Where(site =>
            (lost == Host || site == lost) && Host.Cluster.Run(ReadPointsAsync(site), Patience) is not { IsSeeding: false }));
        // Otherwise it runs on, and must not disturb the others.
        if (_random.Next(2) == 0)
        {
            lost.Workload.IsOver = true;
            lost.Chaos.Destroy();
        }
        else
        {
            lost.Chaos.Heal();
        }
        return GiveUpAsync(Survivors[0], lost);
    }

    /// <summary>The reasons why the sites are not equal and linked.</summary>
    public IEnumerable<string> Obstacles(TimeSpan healedAt)
    {
        foreach (var key in _history.Keys.Where(key => !scenario.LocalBuckets.Contains(key.Bucket)))
        {
            if (Survivors.Select(site => site.Stores.SetOf(key)).Distinct().ToArray() is [var one, var other, ..])
                yield return $"{key}: one site holds {one}, another {other}";
        }
        foreach (var site in Survivors)
        {
            var info = Host.Cluster.Run(ReadPointsAsync(site), Patience);
            if (info is not { IsSeeding: false } || info.Links.Count != Survivors.Length - 1)
                yield return $"{site.Cluster.Name} is not linked";
            foreach (var link in info?.Links.Where(link => !(link.Lag < _world.Now - healedAt)) ?? [])
                yield return $"{site.Cluster.Name} to {link.Name}: the lag is {link.Lag} {link.Failure}";
        }
    }

    /// <summary>Waits until each recovery point has passed the present.</summary>
    public IEnumerable<Violation> Sync()
    {
        var from = _world.Now;
        return Simulation.Await(Host.Cluster, scenario, () => Obstacles(from)).Select(text => new Violation(Rule.Convergence, text));
    }

    /// <summary>The other sites hold no key of a local bucket, and no index entry with its terms and keys.</summary>
    public IEnumerable<Violation> Leaks() =>
        from bucket in scenario.LocalBuckets
        from site in sites.Skip(1)
        where _world.Tally.Judges(Rule.BucketStays)
        let held = site.Cluster.Members.SelectMany(node => node.Engine!.ScanSummaries(KeyRange.All.First, KeyRange.All.Last, null, 100_000))
        from leak in held.Select(record => LeakIn(record.Key, bucket)).OfType<string>().Distinct()
        select new Violation(Rule.BucketStays, $"{site.Cluster.Name} holds {leak} of {bucket}");

    private static Site SiteOf(SimSite site) => site.Workload.Site!;

    // An export of all buckets succeeds in a site that does not hold one of them.
    private bool IsShared(Operation write) => !scenario.LocalBuckets.Contains(write.Key.Bucket);

    private string? LeakIn(StorageKey key, string bucket) =>
        key.Bucket == bucket ? "keys"
        : key.Bucket == IndexBucket.Of(Host.Cluster.Name) && IndexBucket.SourceOf(key.Key) == bucket ? "index entries"
        : null;

    private Task Link(SimSite site)
    {
        var working = scenario.LocalBuckets.Count > 0 || _random.Next(2) == 0 ? null : site.WorkAsync();
        _world.RunFor(TimeSpan.FromSeconds(scenario.IsSwarm ? 1 : 3));
        var start = _history.Now;
        Host.Cluster.Finish(Host.Admin.LinkAsync(Contact(Host), Contact(site), Patience));
        if (working is not null) return working;
        // Without its source a seeding ends early. OperatedRun checks that the site then says so.
        SiteOf(site).Arrived(Rule.SeededReads, _history.Now, write =>
            write.Site == SiteOf(Host) && write.End < start && IsShared(write) && !_mayLackSource.Contains(site));
        return site.WorkAsync();
    }

    private async Task DisturbWanAsync()
    {
        for (var wan = _world.Network.Wan; !IsOver; wan.BytesPerSecond = double.PositiveInfinity)
        {
            await PauseAsync(10);
            // Akka.Persistence gives each writer a random GUID. Compressed sizes then vary, and must not decide any time.
            var isSlow = _random.Next(4) == 0 && !scenario.HasJournals;
            var one = AnySite();
            var period = _history.Begin(isSlow ? Chaos.SlowWan : Chaos.WanCut);
            _world.Note($"{period.Name} {one.Cluster.Name}");
            if (isSlow) wan.BytesPerSecond = 40_000;
            else foreach (var other in sites.Except([one]).Take(_random.Next(1, 3))) wan.Cut(one.Cluster.Name, other.Cluster.Name);
            await PauseAsync(12);
            wan.Heal();
            period.End = _history.Now;
        }
    }

    private async Task WatchAsync(SimSite site)
    {
        for (; !IsOver && !site.IsLost; await PauseAsync(2)) await ReadPointsAsync(site);
    }

    // Every recovery point that an operator sees becomes a promise.
    private async Task<DatacenterInfo?> ReadPointsAsync(SimSite site)
    {
        var info = await NodeQuestions.MaybeAsync(() => site.Admin.DatacenterAsync(Contact(site), Timeout));
        foreach (var link in info?.Links ?? [])
        {
            var peer = SiteOf(sites.Single(other => other.Cluster.Name == link.Name));
            _world.Note($"{SiteOf(site)} to {peer}: lag {link.Lag}, back {link.ReceivedLag} {link.Failure}");
            Promise(SiteOf(site), peer, _history.Now - link.Lag?.TotalSeconds);
            Promise(peer, SiteOf(site), _history.Now - link.ReceivedLag?.TotalSeconds);
        }
        return info;

        void Promise(Site from, Site to, double? point) =>
            to.Arrived(Rule.RecoveryPoint, _history.Now, write => write.Site == from && write.End < point && IsShared(write));
    }

    // The operator repeats the command until it succeeds once.
    private async Task GiveUpAsync(SimSite by, SimSite lost)
    {
        for (; ; await PauseAsync(8))
        {
            var order = by.Admin.ForceUnlinkAsync(Contact(by), lost.Cluster.Name, Patience);
            await order.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_world.Tally.Judges(Rule.TrueCommands, order.IsCompletedSuccessfully)) return;
        }
    }

    private NodeAddress Contact(SimSite site) =>
        _world.Random.GetItems([.. site.Cluster.Members.DefaultIfEmpty(site.Cluster.Nodes[0])], 1)[0].Address;

    // A swarm's run is half as long.
    private Task PauseAsync(double maxSeconds) =>
        _world.Delay(TimeSpan.FromSeconds((scenario.IsSwarm ? 0.5 : 1) * maxSeconds * _random.NextDouble()));
}
