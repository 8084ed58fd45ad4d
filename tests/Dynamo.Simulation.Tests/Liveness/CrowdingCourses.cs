using Dynamo.Client;
using Dynamo.Simulation.Tests.Mutations;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>One client sends many requests that wait for a slow node, and a few gets that do not need that node.</summary>
internal static class CrowdingCourses
{
    public const string CrowdedOutByMove = "a get beside a bucket whose N is changing is not served";

    /// <summary>Every put needs all three nodes, and a get needs two.</summary>
    public static readonly SimOptions WriteAll = new(Nodes: 3) { LastOverrides = "dynamo.bucket.w = 3\n" };

    // Only one request in ten is a get, so prompt responses raise the client's limit too slowly to hide the crowding.
    private const int RequestsPerSecond = 100, RequestsPerGet = 10, Seconds = 5;

    public static IEnumerable<Violation> WriteAllBesideHungDisk(ScriptedRun run)
    {
        var client = run.Cluster.Client("shared", resendsPuts: false);
        var failures = FailedGets(run, client, () => run.Nodes[0].Disk.IsHung = true, async key =>
            (await client.TryPutAsync(new(key, "busy"), new byte[1], DynamoContext.None)).Error);
        return failures.Select(failure => new Violation(Rule.Available, $"a get beside puts with W = N: {failure}"));
    }

    /// <summary>All puts are for one key, whose first replica is paused.</summary>
    public static SimulationRun PutIfAbsentBesidePausedFirstReplica()
    {
        using var run = new ScriptedRun(Scenario.Usual, LateReplicaCourses.SlowDetection);
        var client = run.Cluster.Client("shared", resendsPuts: false);
        var hot = new DynamoKey("hot", "busy");
        var first = run.Cluster.PrimariesOf(DynamoClient.Stored(hot))[0];
        var failures = FailedGets(run, client, first.Process.Pause, async _ =>
            (await client.TryPutIfAbsentAsync(hot, new byte[1])).Error as DynamoUnavailableException);
        return run.Summary([.. failures.Select(failure => new Violation(Rule.Available, $"a get beside conditions: {failure}"))]);
    }

    /// <summary>N has risen from 2 to 3 and W was 1, so a get of that bucket needs both former primaries.</summary>
    /// <param name="isInsideNode">The client is a node's own, as that of its HTTP server is.</param>
    public static SimulationRun ReadBesidePausedFormerPrimary(bool isInsideNode)
    {
        using var run = new ScriptedRun(Scenario.Usual, LateReplicaCourses.SlowDetection);
        LateReplicaCourses.BeginRaisingN(run, former: new(2, 2, 1));
        var client = isInsideNode ? ClientOf(run.Nodes[1]) : run.Cluster.Client("shared", resendsPuts: false);
        var failures = FailedGets(run, client, run.Nodes[0].Process.Pause, async key =>
            (await client.TryGetAsync(new(key, Workload.Plain))).Error);
        return run.Summary([.. failures.Select(failure => new Violation(Rule.Available, $"{CrowdedOutByMove}: {failure}"))]);
    }

    private static DynamoClient ClientOf(SimNode node) => DynamoClient.In(
        node.Process.System!, new() { Contacts = [node.Address], IsNodeOwned = true }, node.Process.World.Stream("own client"));

    private static string[] FailedGets(
        ScriptedRun run, DynamoClient client, Action slowDown, Func<string, Task<DynamoException?>> send)
    {
        var gets = new List<Task<DynamoResult<GetResult>>>();
        var others = new List<Task<DynamoException?>>();
        run.Pass(3);
        for (var i = 0; i < Seconds * RequestsPerSecond; i++)
        {
            if (i == RequestsPerSecond) slowDown();
            if (i % RequestsPerGet == 0) gets.Add(client.TryGetAsync(new($"k{i}", "quiet")));
            else others.Add(send($"k{i}"));
            run.Pass(1.0 / RequestsPerSecond);
        }
        Assert.True(run.Await(Task.WhenAll(others)).Any(error => error is not null), "no request needs the slow node");
        return [.. run.Await(Task.WhenAll(gets)).Select(get => get.Error?.Message).OfType<string>()];
    }
}
