using Dynamo.Client;
using Dynamo.Simulation.Tests.Mutations;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>One client sends many requests that wait for a slow node, and a few quiet ones that do not need that node.</summary>
internal static class CrowdingCourses
{
    /// <summary>Every put needs all three nodes, and a get needs two.</summary>
    public static readonly SimOptions WriteAll = new(Nodes: 3) { LastOverrides = "dynamo.bucket.w = 3\n" };

    // Only one request in ten is a quiet one, so prompt responses raise the client's limit too slowly to hide the crowding.
    private const int RequestsPerSecond = 100, RequestsPerQuietOne = 10, Seconds = 5;

    private delegate Task<DynamoException?> Request(string key);

    public static IEnumerable<Violation> WriteAllBesideHungDisk(ScriptedRun run)
    {
        var client = run.Cluster.Client("shared", resendsPuts: false);
        return CrowdedOut(run, () => run.Nodes[0].Disk.IsHung = true, GetsOf(client), async key =>
            (await client.TryPutAsync(new(key, "busy"), new byte[1], DynamoContext.None)).Error);
    }

    /// <summary>Most puts are for one key, whose first replica is paused.</summary>
    /// <param name="quietOnesAreConditional">They are puts for keys of other first replicas. False: they are gets.</param>
    public static SimulationRun PutIfAbsentBesidePausedFirstReplica(bool quietOnesAreConditional)
    {
        using var run = new ScriptedRun(Scenario.Usual, LateReplicaCourses.SlowDetection);
        var client = run.Cluster.Client("shared", resendsPuts: false);
        var hot = new DynamoKey("hot", "busy");
        var paused = run.Cluster.PrimariesOf(DynamoClient.Stored(hot))[0];
        var quiet = quietOnesAreConditional ? new Request(PutAtHealthyNodeAsync) : GetsOf(client);
        var violations = CrowdedOut(run, paused.Process.Pause, quiet, async _ =>
            (await client.TryPutIfAbsentAsync(hot, new byte[1])).Error as DynamoUnavailableException);
        return run.Summary([.. violations]);

        async Task<DynamoException?> PutAtHealthyNodeAsync(string stem)
        {
            var key = KeyWhose(run, stem, primaries => primaries[0] != paused);
            return (await client.TryPutIfAbsentAsync(key, new byte[1])).Error;
        }
    }

    /// <summary>Every put needs all of its primaries. Of five nodes, one is paused, and the quiet puts avoid it.</summary>
    public static SimulationRun WriteAllPrimariesBesidePausedNode()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 5, Overrides: "dynamo.gossip.acceptable-pause = 10s\n"));
        var client = run.Cluster.Client("shared", resendsPuts: false);
        var paused = run.Nodes[0];
        var violations = CrowdedOut(run, paused.Process.Pause, Puts(needPausedNode: false), Puts(needPausedNode: true));
        return run.Summary([.. violations]);

        Request Puts(bool needPausedNode) => async stem =>
        {
            var key = KeyWhose(run, stem, primaries => primaries.Contains(paused) == needPausedNode);
            return (await client.TryPutAsync(key, new byte[1], DynamoContext.None, new RequestSettings(W: 3, PW: 3))).Error;
        };
    }

    /// <summary>N has risen from 2 to 3 and W was 1, so a get of that bucket needs both former primaries.</summary>
    public static IEnumerable<Violation> ReadBesidePausedFormerPrimary(ScriptedRun run)
    {
        // The client connects first, so it learns of the move by a refresh of its directory.
        var client = run.Cluster.Client("shared", resendsPuts: false);
        LateReplicaCourses.BeginRaisingN(run, former: new(2, 2, 1));
        run.Await(client.TryGetAsync(new("first", "quiet")));
        return ReadDuringMove(run, client);
    }

    /// <summary>As <see cref="ReadBesidePausedFormerPrimary"/>, with a node's own client, such as its HTTP server has.</summary>
    public static SimulationRun ReadInNodeBesidePausedFormerPrimary()
    {
        using var run = new ScriptedRun(Scenario.Usual, LateReplicaCourses.SlowDetection);
        LateReplicaCourses.BeginRaisingN(run, former: new(2, 2, 1));
        return run.Summary([.. ReadDuringMove(run, ClientOf(run.Nodes[1]))]);
    }

    private static Violation[] ReadDuringMove(ScriptedRun run, DynamoClient client) =>
        CrowdedOut(run, run.Nodes[0].Process.Pause, GetsOf(client), async key =>
            (await client.TryGetAsync(new(key, Workload.Plain))).Error);

    private static DynamoClient ClientOf(SimNode node) => DynamoClient.In(
        node.Process.System!, new() { Contacts = [node.Address], IsNodeOwned = true }, node.Process.World.Stream("own client"));

    private static DynamoKey KeyWhose(ScriptedRun run, string stem, Func<SimNode[], bool> primariesFit) =>
        Enumerable.Range(0, 1000).Select(i => new DynamoKey($"{stem}-{i}", "busy"))
            .First(key => primariesFit(run.Cluster.PrimariesOf(DynamoClient.Stored(key))));

    private static Request GetsOf(DynamoClient client) => async key => (await client.TryGetAsync(new(key, "quiet"))).Error;

    private static Violation[] CrowdedOut(ScriptedRun run, Action slowDown, Request quiet, Request waiting)
    {
        var quietOnes = new List<Task<DynamoException?>>();
        var others = new List<Task<DynamoException?>>();
        run.Pass(3);
        for (var i = 0; i < Seconds * RequestsPerSecond; i++)
        {
            if (i == RequestsPerSecond) slowDown();
            if (i % RequestsPerQuietOne == 0) quietOnes.Add(quiet($"k{i}"));
            else others.Add(waiting($"k{i}"));
            run.Pass(1.0 / RequestsPerSecond);
        }
        Assert.True(run.Await(Task.WhenAll(others)).Any(error => error is not null), "no request needs the slow node");
        var errors = run.Await(Task.WhenAll(quietOnes)).OfType<DynamoException>();
        return [.. errors.Select(error => new Violation(Rule.Available, $"a request that needs no slow node: {error.Message}"))];
    }
}
