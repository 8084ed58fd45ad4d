using Dynamo.Simulation.Tests.World;

namespace Dynamo.Simulation.Tests;

/// <summary>The result of one run.</summary>
public sealed record SimulationRun(int Seed, IReadOnlyList<string> Faults)
{
    public int Acked { get; init; }

    public int Failed { get; init; }

    public int Gets { get; init; }

    public int RingChanges { get; init; }

    /// <summary>Tombstones reaped during chaos.</summary>
    public int EarlyReaps { get; init; }

    /// <summary>Tombstones reaped after healing.</summary>
    public int LateReaps { get; init; }

    /// <summary>Nodes that loaded the hash trees they had saved at a stop.</summary>
    public int LoadedTrees { get; init; }

    /// <summary>What the faults met: <see cref="Simulation.Tests.Meetings"/>.</summary>
    public IReadOnlyDictionary<string, int> Meetings { get; init; } = new Dictionary<string, int>();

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
    private static readonly TimeSpan SettleLimit = TimeSpan.FromMinutes(3);

    public static SimulationRun Run(int seed, Scenario? scenario = null) => OwnThread.Run(() =>
    {
        try
        {
            return RunHere(seed, scenario ?? Scenario.Usual);
        }
        catch (Exception e)
        {
            // A search goes on with the next seed.
            return new SimulationRun(seed, [$"the run broke: {e}"]);
        }
    });

    private static SimulationRun RunHere(int seed, Scenario kind)
    {
        var world = new SimWorld(seed, kind.KeepsLog) { Mutation = kind.Wire };
        var random = new Random(world.Random.Next());
        var scenario = kind.Drawn(random);
        var synced = random.Next(3) > 0 && !scenario.IsCrowded;
        using var cluster = new SimCluster(world, new SimOptions(SyncsCommits: synced, Mutation: scenario.Storage, Overrides: (scenario.Reaps ? Slower(random) : "") + (scenario.IsEverything ? Sooner(random) : ""))
        {
            Grace = scenario.Grace,
            Shape = scenario.IsEverything ? Shape.Drawn(random) : Shape.Of(scenario),
        });
        world.Note($"{cluster.Shape}");
        var history = new History(scenario);
        var workloads = Enumerable.Range(1, Clients).Select(i => Client(i, cluster, history, scenario)).ToArray();
        var chaos = new Chaos(cluster, random, scenario);
        world.RunFor(TimeSpan.FromSeconds(3));
        cluster.MakeBuckets();

        // Two that do not know of each other, so that their plans may conflict.
        RingOperator[] operators = scenario.ChangesRing ? [.. Enumerable.Range(1, 2).Select(i => new RingOperator(cluster, chaos, $"operator{i}", new Random(world.Random.Next())))] : [];
        var operating = Task.WhenAll(operators.Select(o => o.RunAsync()));
        chaos.Begin();
        var running = workloads.Select(w => w.RunAsync(scenario.RequestsPerClient)).ToArray();
        var allRan = Task.WhenAll(running);
        world.RunUntil(() => allRan.IsCompleted, TimeSpan.FromMinutes(20));
        foreach (var one in operators) one.IsOver = true;
        world.RunUntil(() => operating.IsCompleted, TimeSpan.FromMinutes(1));
        chaos.Heal();
        var early = cluster.Reaps;
        IReadOnlyList<string> faults = [.. running.Append(operating).Where(r => !r.IsCompletedSuccessfully)
            .Select(r => $"a client or the operator {(r.IsFaulted ? $"broke: {r.Exception.GetBaseException()}" : "hangs")}")];
        if (faults.Count == 0) faults = Settle(cluster, history, scenario);
        if (faults.Count == 0 && scenario.IsEverything) faults = [.. new Afterwards(cluster, [.. workloads.Select(w => w.Client)], history).Judge(), .. Settle(cluster, history, scenario)];
        if (faults.Count == 0 && scenario.Reaps)
        {
            // Data whose tombstone was reaped too early comes back with the next exchange.
            world.RunFor(TimeSpan.FromSeconds(15));
            faults = Judged(cluster, history);
        }
        return new SimulationRun(seed, faults)
        {
            Acked = history.Acked,
            Failed = history.Failed,
            Gets = history.Gets,
            RingChanges = operators.Sum(o => o.Commits),
            EarlyReaps = early,
            LateReaps = cluster.Reaps - early,
            Meetings = chaos.Meetings.Counts,
            LoadedTrees = cluster.Nodes.Count(n => n.HadTrees),
            Events = world.Events,
            VirtualTime = world.Now,
            LogHash = world.LogHash,
            Log = world.Log,
        };
    }

    private static Workload Client(int number, SimCluster cluster, History history, Scenario scenario)
    {
        var random = new Random(cluster.World.Random.Next());
        var resends = scenario.IsEverything ? random.Next(3) == 0 : scenario.ResendsPuts;
        var client = cluster.Client($"c{number}", resends, scenario.IsEverything ? random.NextDouble() : null);
        return new Workload(cluster.World, client, history, random, scenario, resends);
    }

    private static IReadOnlyList<string> Settle(SimCluster cluster, History history, Scenario scenario)
    {
        // Bursts leave sets of several 100 kB, and the simulation throttles handoff to as little as 8 KiB/s.
        var limit = scenario.WritesInBursts ? 3 * SettleLimit : SettleLimit;
        cluster.World.RunUntil(() => cluster.World.Events % 2000 == 0 && !history.Judge(cluster).Any(), limit);
        return Judged(cluster, history);
    }

    private static IReadOnlyList<string> Judged(SimCluster cluster, History history)
    {
        string[] faults = [.. history.Judge(cluster)];
        return faults.Length > 0 ? [.. faults, .. Views(cluster)] : faults;
    }

    // The slower missed writes are repaired, the more depends on the reaper's own rules.
    private static string Slower(Random random) => $"dynamo {{ anti-entropy.interval = {random.Next(1, 8)}s, hints.interval = {random.Next(1, 40) * 100}ms, request.timeout = 2s }}\n";

    // A change of the ring is over sooner, so that a run has room for several.
    private static string Sooner(Random random) => $"dynamo.transfers.drop-delay = {random.Next(1, 6)}s\n";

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
        var transfers = cluster.Run(admin.TransfersAsync(cluster.Members.First().Address, TimeSpan.FromSeconds(5)), TimeSpan.FromMinutes(1));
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
