using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.Known;
using Dynamo.Simulation.Tests.Liveness;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests;

/// <summary>The result of one run.</summary>
public sealed record SimulationRun(int Seed, IReadOnlyList<string> Faults)
{
    /// <summary>The first violation of each <see cref="KnownFault"/>, by its name. They are not among the faults.</summary>
    public IReadOnlyDictionary<string, string> Known { get; init; } = new Dictionary<string, string>();

    public int Acked { get; init; }

    public int Failed { get; init; }

    /// <summary>Failed plain puts with a sloppy quorum, which another coordinator could have served.</summary>
    public int FailedPuts { get; init; }

    public int Gets { get; init; }

    public int RingChanges { get; init; }

    /// <inheritdoc cref="Chaos.SuccessiveLosses"/>
    public int SuccessiveLosses { get; init; }

    /// <summary>Tombstones reaped during chaos.</summary>
    public int EarlyReaps { get; init; }

    /// <summary>Tombstones reaped after healing.</summary>
    public int LateReaps { get; init; }

    /// <summary>Nodes that found their store to be an old copy.</summary>
    public int OldStores { get; init; }

    /// <summary>Nodes that loaded the hash trees they had saved at a stop.</summary>
    public int LoadedTrees { get; init; }

    /// <summary>What the faults met: <see cref="Simulation.Tests.Meetings"/>.</summary>
    public IReadOnlyDictionary<string, int> Meetings { get; init; } = new Dictionary<string, int>();

    /// <inheritdoc cref="Coverage"/>
    public IReadOnlyDictionary<string, int> Covered { get; init; } = new Dictionary<string, int>();

    /// <inheritdoc cref="Tally.Counts"/>
    public IReadOnlyDictionary<string, int> Judged { get; init; } = new Dictionary<string, int>();

    public long Events { get; init; }

    public TimeSpan VirtualTime { get; init; }

    public ulong LogHash { get; init; }

    public string Log { get; init; } = "";

    public override string ToString() =>
        $"seed {Seed}: {Acked} writes acknowledged, {Failed} not, {Gets} gets, {RingChanges} ring changes, {EarlyReaps} + {LateReaps} reaps, {Events} events, "
        + $"{VirtualTime.TotalSeconds:0} s of virtual time, log {LogHash:x16}, {Faults.Count} faults";
}

/// <summary>One run from its seed: a cluster, clients, chaos, healing, judgement.</summary>
public static class Simulation
{
    private const int Clients = 3;

    // Some sets have several 100 kB, and the simulation throttles handoff to as little as 8 KiB/s.
    private static readonly TimeSpan SettleLimit = TimeSpan.FromMinutes(9);

    public static SimulationRun Run(int seed, Scenario? scenario = null) => OwnThread.Run(() =>
    {
        try
        {
            return scenario is { IsOperated: true } ? Links.OperatedRun.Run(seed, scenario)
                : scenario is { IsLinked: true } ? Links.LinkedRun.Run(seed, scenario)
                : scenario is { HasDisasters: true } ? Disasters.DisasterRun.Run(seed, scenario)
                : RunHere(seed, scenario ?? Scenario.Usual);
        }
        catch (FirstViolation.FoundException found)
        {
            return new SimulationRun(seed, [found.Message]);
        }
        catch (Exception e)
        {
            // A search goes on with the next seed.
            return new SimulationRun(seed, [$"the run broke: {e}"]) { Log = SimWorld.Current?.Log ?? "" };
        }
    });

    private static SimulationRun RunHere(int seed, Scenario kind)
    {
        var world = new SimWorld(seed, kind.KeepsLog) { Mutation = kind.Wire };
        var random = world.Stream("shape");
        var scenario = kind.Drawn(random) with { HasGoodClocks = world.Stream("clocks").Next(2) == 0 };
        var synced = random.Next(3) > 0 && !scenario.IsCrowded;
        var settings = SettingsOf(scenario, random);
        using var cluster = new SimCluster(world, new SimOptions(SyncsCommits: synced, Mutation: scenario.Storage, Overrides: settings)
        {
            Grace = scenario.Grace,
            Shape = Shape.Of(scenario, random),
            IsVolatile = scenario.IsVolatile,
            HasColdReads = true,
            HasLateFounder = scenario.HasLateFounder,
        });
        world.Note($"{cluster.Shape}; {settings}");
        var history = new History(cluster.Shape.Buckets, () => world.Now.TotalSeconds)
        {
            Nodes = cluster.Nodes.Count,
            // Each of two nodes may measure the others' clocks wrongly by half of dynamo.clock.max-skew.
            ClockError = (2 * scenario.MaxSkewMs / 1000d) + 0.5,
            AgreedFrom = scenario.KeepsNodesUp ? 0 : double.PositiveInfinity,
            Tally = world.Tally,
            Ended = operation => world.Note($"{operation}"),
        };
        IEndpoint[] endpoints = [.. Enumerable.Range(1, Clients).Select(i => Endpoint(i, cluster, scenario))];
        var workload = new Workload(history, endpoints, world.Delay)
        {
            Keys = scenario.IsCrowded ? 2 : scenario.Workers,
            MaxPause = scenario.MaxPause,
            Focus = scenario.Focus,
            HasSessions = scenario.HasSessions,
            StrictShare = scenario.IsStrict ? 1 : 0.5,
        };
        var buckets = BucketOperatorOf(cluster, workload, scenario);
        var chaos = new Chaos(cluster, world.Stream("faults"), scenario, history);
        world.Arrived += new RingWatcher(cluster, history).Saw;
        if (scenario.HasLastingFaults && random.Next(4) == 0) RestartFoundersApart(cluster);
        cluster.AwaitFounding();
        cluster.MakeBuckets();
        var (index, indexing, checkIndex) = Indexes.IndexUsers.Start(cluster, workload, scenario, chaos);

        var tenant = scenario.HasTenant ? Access.Tenants.Of(cluster, workload) : null;
        // Two that do not know of each other, so that their plans may conflict.
        RingOperator[] operators =
        [
            .. Enumerable.Range(1, scenario.ChangesRing ? 2 : 0)
                .Select(i => new RingOperator(cluster, chaos, workload, $"operator{i}", world.Stream($"operator {i}"))
                {
                    MinNodes = scenario.MinNodes,
                }),
        ];
        var operating = Task.WhenAll(operators.Select(o => o.RunAsync()).Append(buckets.RunAsync()));
        if (scenario.SplitsViews) operating = Task.WhenAll(operating, new ViewSplitter(cluster, workload).RunAsync());
        if (tenant is not null) operating = Task.WhenAll(operating, tenant.RunAsync());
        var restarts = scenario.RestartsNodes ? new RollingRestart(cluster, workload) : null;
        if (restarts is not null) operating = Task.WhenAll(operating, restarts.RunAsync());
        var fleet = scenario.IsFleet ? new Fleet(cluster, workload, buckets, world.Stream("fleet")) : null;
        if (fleet is null) chaos.Begin();
        else operating = Task.WhenAll(operating, fleet.RunAsync());
        var volume = scenario.Reaps && fleet is null ? new OldVolume(cluster, chaos, scenario.Length) : null;
        var backups = scenario.BacksUp ? new Backups.BackupWorkload(cluster, workload) : null;
        if (backups is not null) operating = Task.WhenAll(operating, backups.RunAsync());
        var mirror = Feeds.Mirrors.Of(cluster, workload, scenario, chaos.MayHaveLostMajority);
        operating = Task.WhenAll(operating, mirror.RunAsync(), indexing);
        var journals = scenario.HasJournals ? new Journals.JournalUsers(cluster, workload, scenario.ChangesN) : null;
        if (journals is not null) operating = Task.WhenAll(operating, journals.RunAsync());
        var working = Task.WhenAll(Enumerable.Range(0, scenario.Workers)
            .Select(i => new Worker(workload, i, world.Stream($"worker {i}")).RunAsync()));
        FirstViolation.Watch(world, scenario, () => workload.IsOver ? null
            : HistoryChecker.CheckSoFar(history).Concat(mirror.Copy.Violations).Concat(restarts?.UnsafeStops ?? [])
                .Concat(index?.Violations ?? []).Concat(journals?.Violations ?? []));
        world.RunFor(scenario.Length);
        workload.IsOver = true;
        if (fleet is null) chaos.Heal();
        var early = cluster.Reaps;
        var lasting = scenario.HasLastingFaults ? LastingFaults.Strike(cluster, chaos, scenario, world.Stream("lasting")) : null;
        cluster.Finish(Task.WhenAll(working, operating));
        cluster.LiftMoveThrottle();
        Violation[] refusals = lasting is null ? [.. restarts?.UnsafeStops ?? fleet?.Check() ?? []]
            : [.. new LivenessCheck(cluster, workload, chaos, mirror, world.Stream("probes")).Run()];
        FirstViolation.EndIfAmong(refusals, scenario);
        lasting?.Heal();
        // Hints are still draining now.
        if (scenario.Focus == Step.Scratch || random.Next(3) == 0)
        {
            Await(cluster, scenario, () => Suspicions(cluster));
            cluster.Finish(buckets.DropAsync());
        }

        Violation[] faults = [.. refusals, .. Check(cluster, workload, mirror, scenario, volume)];
        if (checkIndex is not null && faults.Length == 0) cluster.Finish(checkIndex());
        faults = [.. faults, .. index?.Violations ?? []];
        if (tenant is not null && faults.Length == 0) cluster.Finish(tenant.CheckAsync());
        faults = [.. faults, .. tenant?.Violations ?? []];
        if (journals is not null && faults.Length == 0) cluster.Finish(journals.CheckAsync());
        faults = [.. faults, .. journals?.Violations ?? []];
        return Summary(world, history, backups?.Check(faults) ?? faults) with
        {
            RingChanges = operators.Sum(o => o.Commits),
            SuccessiveLosses = chaos.SuccessiveLosses,
            EarlyReaps = early,
            LateReaps = cluster.Reaps - early,
            Meetings = chaos.Meetings.Counts,
            OldStores = cluster.Nodes.Count(n => n.Engine?.SetAside > 0),
            LoadedTrees = cluster.Nodes.Count(n => n.HadTrees),
        };
    }

    // As after a mistake in the seeds.
    private static void RestartFoundersApart(SimCluster cluster)
    {
        foreach (var node in cluster.Members)
            foreach (var other in cluster.Members) cluster.World.Network.Cut(node.Id.Name, other.Id.Name);
        cluster.World.RunFor(TimeSpan.FromSeconds(1));
        foreach (var node in cluster.Members) cluster.Kill(node, losesTail: false);
        foreach (var node in cluster.Members) node.Disk.Losses.Clear();
        cluster.World.Network.Heal();
        foreach (var node in cluster.Members) cluster.Start(node);
    }

    /// <summary>The result of a run, with its violations divided into known and new faults.</summary>
    internal static SimulationRun Summary(SimWorld world, History history, IEnumerable<Violation> violations)
    {
        var byFault = violations.ToLookup(found => KnownFaults.NameOf(found, world), found => $"{found}");
        string[] faults = [.. byFault[null], .. world.Crashes.Take(3).Select(crash => $"an actor crashed {crash}")];
        return Summary(world, history, faults) with
        {
            Known = byFault.Where(known => known.Key is not null).ToDictionary(known => known.Key!, known => known.First()),
        };
    }

    private static SimulationRun Summary(SimWorld world, History history, string[] faults) => new(world.Seed, faults)
    {
        Acked = history.Operations.Count(o => o.IsWrite && o.IsOk),
        Failed = history.Operations.Count(o => o.IsWrite && o.Ending is Ending.Unknown or Ending.NoEffect),
        FailedPuts = history.Operations.Count(o => o is { Verb: Verb.Put, Quorum.PW: 0, IsOk: false }),
        Gets = history.Operations.Count(o => o is { Verb: Verb.Get, IsOk: true, IsFinal: false }),
        Covered = Coverage.Of(history),
        Judged = world.Tally.Counts,
        Events = world.Events,
        VirtualTime = world.Now,
        LogHash = world.LogHash,
        Log = world.Log,
    };

    internal static ClientEndpoint Endpoint(int number, SimCluster cluster, Scenario scenario)
    {
        var random = cluster.Stream($"endpoint {number}");
        var resends = scenario.IsEverything ? random.Next(5) == 0 : scenario.ResendsPuts;
        var client = cluster.Client($"c{number}", resends, scenario.IsEverything ? random.NextDouble() : null);
        return new ClientEndpoint(client, scenario.Grace / 2, resends)
        {
            RacesBulkWrites = scenario.Wire == WireMutation.BulkWritesRace,
        };
    }

    internal static BucketOperator BucketOperatorOf(SimCluster cluster, Workload workload, Scenario scenario)
    {
        var (random, client) = (cluster.Stream("buckets"), cluster.Client("admin", resendsPuts: false));
        var admin = DynamoAdmin.In(cluster.World.Network.Process(cluster.NameOf("admin")).System!);
        return new BucketOperator(workload, admin, client, Contacts, random)
        {
            NextQuorum = scenario.ChangesN ? () => cluster.Shape.AnotherQuorum(random) : null,
        };

        NodeAddress[] Contacts() =>
            [.. cluster.Members.Where(node => node.Process is { IsAlive: true, IsPaused: false }).Select(node => node.Address)];
    }

    private static Violation[] Check(SimCluster cluster, Workload workload, Mirror mirror, Scenario scenario, OldVolume? volume)
    {
        var (history, convergence) = (workload.History, new Convergence(cluster, workload.History, scenario.Reaps));
        string[] Settle() => Await(cluster, scenario, () => convergence.Obstacles().Concat(Suspicions(cluster)));
        var obstacles = Settle();
        if (obstacles.Length == 0 && volume?.TryPutBack() == true) obstacles = Settle();
        if (obstacles.Length == 0)
        {
            // Clients learn that all nodes are up, and data whose tombstone was reaped too early comes back.
            cluster.World.RunFor(TimeSpan.FromSeconds(scenario.Reaps ? 10 : 3));
            var healed = history.Operations.Count;
            history.AgreedFrom = Math.Min(history.AgreedFrom, history.Now);
            foreach (var bucket in history.Buckets.Keys)
                workload.Quorums[bucket] = cluster.State.OptionsOf(bucket, cluster.Shape.Default).Quorum;
            cluster.Finish(ReadAllAsync(workload));
            cluster.Finish(workload.RaceAsync());
            obstacles =
            [
                .. history.Operations.Skip(healed).Where(o => o.Ending is Ending.Unknown or Ending.NoEffect && !o.MayRepeat)
                    .Select(o => $"a request failed after all faults: {o}"),
                .. Await(cluster, scenario, convergence.Obstacles),
            ];
        }
        var mirrored = obstacles.Length == 0 ? cluster.Run(mirror.CheckAsync(), SettleLimit) : mirror.Copy.Violations;
        convergence.ReadAll();
        history.Tally.Judges(Rule.Convergence);
        var violations = HistoryChecker.Check(history).Concat(obstacles.Select(text => new Violation(Rule.Convergence, text)))
            .Concat(convergence.ReportedLosses()).Concat(mirrored);
        return [.. violations, .. (obstacles.Length > 0 ? Views(cluster) : []).Select(view => new Violation(Rule.Convergence, view))];
    }

    private static async Task ReadAllAsync(Workload workload)
    {
        var reads = workload.History.Keys.Select(key => new Operation(Verb.Get, key) { IsFinal = true })
            .Append(new Operation(Verb.List, new Key(Workload.Plain, "")) { IsFinal = true });
        foreach (var some in reads.ToArray().Chunk(Chaos.MaxInFlight / 4))
            await Task.WhenAll([.. some.Select(read => workload.SendAsync(workload.Endpoints[0], isStrict: true, read))]);
    }

    internal static string[] Await(SimCluster cluster, Scenario scenario, Func<IEnumerable<string>> obstacles)
    {
        var end = cluster.World.Now + (scenario.IsMutant ? TimeSpan.FromMinutes(1) : SettleLimit);
        for (; obstacles().Any(); cluster.World.RunFor(TimeSpan.FromSeconds(1)))
            if (cluster.World.Now > end) return [.. obstacles()];
        return [];
    }

    private static IEnumerable<string> Suspicions(SimCluster cluster)
    {
        var admin = DynamoAdmin.In(cluster.World.Network.Process("admin").System!);
        foreach (var node in cluster.Members.ToArray())
        {
            var status = cluster.Run(admin.TryStatusAsync(node.Address, TimeSpan.FromSeconds(2)), SettleLimit);
            if (status is not { Unreachable.Count: 0, RingEpoch: > 0 }) yield return $"{node.Id} does not see all nodes";
        }
    }

    internal static string SettingsOf(Scenario scenario, Random random) =>
        $"dynamo {{ hints.interval = {(scenario is { Focus: Step.Scratch, ChangesRing: false } ? 8000 : random.Next(1, 40) * 100)}ms, "
        + $"transfers.drop-delay = {random.Next(4, 8)}s, "
        + $"limits.in-flight = {Chaos.MaxInFlight}{(scenario.Reaps ? ", request.timeout = 2s" : "")} }}\n";

    // How each node saw the cluster in the end: where to start looking.
    private static IEnumerable<string> Views(SimCluster cluster)
    {
        var admin = cluster.Admin("coroner");
        foreach (var node in cluster.Members)
        {
            var status = cluster.Run(admin.TryStatusAsync(node.Address, TimeSpan.FromSeconds(5)), TimeSpan.FromMinutes(1));
            yield return status is null ? $"[{node.Id} does not answer]"
                : $"[{node.Id}: epoch {status.RingEpoch}, believes down: {string.Join(' ', status.Unreachable)}, state {status.StateHash:x}, {status.Keys} keys]";
        }
        foreach (var node in cluster.Nodes.Where(n => n.IsGone)) yield return $"[{node.Id} is gone: {node.LastWords}]";
        var transfers = cluster.Run(
            NodeQuestions.MaybeAsync(() => admin.TransfersAsync(cluster.Members.First().Address, TimeSpan.FromSeconds(5))),
            TimeSpan.FromMinutes(1)) ?? [];
        foreach (var line in transfers.SelectMany(t => (t.Receiving ?? []).Concat(t.HandingOff ?? []).Select(r => $"[{t.Node}: {r.From} → {r.To}: {r.Waiting}]")).Distinct())
            yield return line;
    }

    /// <summary>Seeds 1 to the count, unless DYNAMO_SEEDS says how many or DYNAMO_SEED names one.</summary>
    public static IReadOnlyList<int> Seeds(int count)
    {
        if (int.TryParse(Environment.GetEnvironmentVariable("DYNAMO_SEED"), out var one)) return [one];
        return [.. Enumerable.Range(1, Asked ?? count)];
    }

    /// <summary>DYNAMO_SEED names one seed.</summary>
    public static bool IsOne => Environment.GetEnvironmentVariable("DYNAMO_SEED") is not null;

    /// <summary>A share of the seeds that DYNAMO_SEEDS asks for: for tests that measure rather than search.</summary>
    public static IReadOnlyList<int> FewSeeds(int count, int oneIn = 10) => Asked is { } many ? [.. Seeds(count).Take(Math.Max(count, many / oneIn))] : Seeds(count);

    /// <summary>The number of seeds that DYNAMO_SEEDS asks for.</summary>
    public static int? Asked => int.TryParse(Environment.GetEnvironmentVariable("DYNAMO_SEEDS"), out var many) ? many : null;
}
