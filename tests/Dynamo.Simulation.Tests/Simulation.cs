using Dynamo.Client.Admin;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.Known;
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

    /// <summary>What the faults met: <see cref="Harness.Meetings"/>.</summary>
    public IReadOnlyDictionary<string, int> Meetings { get; init; } = new Dictionary<string, int>();

    /// <inheritdoc cref="Coverage"/>
    public IReadOnlyDictionary<string, int> Covered { get; init; } = new Dictionary<string, int>();

    /// <inheritdoc cref="Tally.Counts"/>
    public IReadOnlyDictionary<string, int> Judged { get; init; } = new Dictionary<string, int>();

    /// <inheritdoc cref="Swarm.PairCoverage"/>
    public IReadOnlyList<string> Pairs { get; init; } = [];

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
    // Some sets have several 100 kB, and the simulation throttles handoff to as little as 8 KiB/s.
    private static readonly TimeSpan SettleLimit = TimeSpan.FromMinutes(9);

    public static SimulationRun Run(int seed, Scenario? scenario = null) => OwnThread.Run(() =>
    {
        try
        {
            return scenario is { IsOperated: true } ? Links.OperatedRun.Run(seed, scenario)
                : scenario is { HasDisasters: true } ? Disasters.DisasterRun.Run(seed, scenario)
                : ClusterRun.Run(seed, scenario ?? Scenario.Usual);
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

    /// <summary>The result of a run, with its violations divided into known and new faults.</summary>
    internal static SimulationRun Summary(SimWorld world, History history, IEnumerable<Violation> violations)
    {
        var byFault = violations.Concat(world.WrongRefusals).Concat(world.VotesInHandoffs.Take(1))
            .ToLookup(found => KnownFaults.NameOf(found, world), found => $"{found}");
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
        var resends = scenario.IsSwarm ? random.Next(5) == 0 : scenario.ResendsPuts;
        var client = cluster.Client($"c{number}", resends, scenario.IsSwarm ? random.NextDouble() : null);
        return new ClientEndpoint(client, scenario.Grace / 2, resends)
        {
            DemandsSyncs = scenario.IsSwarm,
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
            AllHaveQuorum = (bucket, quorum) =>
                cluster.Members.All(node => node.State.OptionsOf(bucket, cluster.Shape.Default).Quorum == quorum),
            Drops = scenario.Drops,
        };

        NodeAddress[] Contacts() =>
            [.. cluster.Members.Where(node => node.Process is { IsAlive: true, IsPaused: false }).Select(node => node.Address)];
    }

    internal static string[] Await(SimCluster cluster, Scenario scenario, Func<IEnumerable<string>> obstacles)
    {
        var end = cluster.World.Now + (scenario.IsMutant ? TimeSpan.FromMinutes(1) : SettleLimit);
        for (; obstacles().Any(); cluster.World.RunFor(TimeSpan.FromSeconds(1)))
            if (cluster.World.Now > end) return [.. obstacles()];
        return [];
    }

    internal static string SettingsOf(Scenario scenario, Random random) =>
        $"dynamo {{ hints.interval = {(scenario is { Focus: Step.Scratch, ChangesRing: false } ? 8000 : random.Next(1, 40) * 100)}ms, "
        + $"transfers.drop-delay = {random.Next(4, 8)}s, "
        + $"limits.in-flight = {Chaos.MaxInFlight}{(scenario.Reaps ? ", request.timeout = 2s" : "")} }}\n";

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
