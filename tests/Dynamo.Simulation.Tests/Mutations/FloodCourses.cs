using Dynamo.Client;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Mutations;

/// <summary>One party asks for more than the slow disks can store, and a quiet one makes a put at a time.</summary>
internal static class FloodCourses
{
    public static readonly SimOptions Options = new(Nodes: 3, Overrides: "dynamo.limits.in-flight = 32\n");

    // A put waits for the commit in progress and for its own, at most on two nodes in turn.
    private const int MaxCommits = 5;
    private static readonly TimeSpan CommitTime = TimeSpan.FromMilliseconds(100);

    /// <summary>Both parties use one client, as the HTTP callers of a node do.</summary>
    public static IEnumerable<Violation> FloodSharedClient(ScriptedRun run)
    {
        var client = run.Cluster.Client("shared", resendsPuts: false);
        var flood = RequestSettings.Default.For("flood");
        var quiet = run.Cluster.World.Mutation == WireMutation.CallersShareOneQueue ? flood : flood.For("quiet");
        return Flood(run, callers: 3000, i => PutAsync(client, "flood", i, flood), i => PutAsync(client, "quiet", i, quiet));
    }

    /// <summary>Many clients write to one bucket, so that the coordinators stay at their limit.</summary>
    public static IEnumerable<Violation> FloodCoordinators(ScriptedRun run)
    {
        DynamoClient[] floods = [.. Enumerable.Range(0, 24).Select(i => run.Cluster.Client($"flood{i}", resendsPuts: false))];
        var quiet = run.Cluster.Client("quiet", resendsPuts: false);
        var bucket = run.Cluster.World.Mutation == WireMutation.BucketsShareOneLimit ? "flood" : "quiet";
        return Flood(run, callers: 600, i => PutAsync(floods[i % floods.Length], "flood", i), i => PutAsync(quiet, bucket, -i));
    }

    private static List<Violation> Flood(
        ScriptedRun run, int callers, Func<int, Task<DynamoException?>> flood, Func<int, Task<DynamoException?>> quiet)
    {
        var world = run.Cluster.World;
        var violations = new List<Violation>();
        var (sent, refused, isOver) = (0, 0, false);
        run.Pass(3);
        foreach (var node in run.Nodes) node.Disk.Stall = CommitTime;
        var flooding = Task.WhenAll([.. Enumerable.Range(0, callers).Select(_ => FloodAsync())]);
        run.Pass(1);
        for (var i = 1; i <= 15; i++)
        {
            var began = world.Now;
            var fault = run.Await(quiet(i))?.Message;
            if (world.Now - began > MaxCommits * CommitTime) fault ??= $"it takes {(world.Now - began).TotalMilliseconds:0} ms";
            if (fault is not null) violations.Add(new(Rule.Available, $"a quiet party's put is not served beside a flood: {fault}"));
            run.Pass(0.05);
        }
        isOver = true;
        run.Cluster.Finish(flooding);
        Assert.True(refused > 0, "the flood no longer overloads the cluster");
        return violations;

        async Task FloodAsync()
        {
            while (!isOver)
            {
                if (await flood(++sent) is null) continue;
                refused++;
                await world.Delay(TimeSpan.FromMilliseconds(200));
            }
        }
    }

    private static async Task<DynamoException?> PutAsync(
        DynamoClient client, string bucket, int number, RequestSettings? settings = null) =>
        (await client.TryPutAsync(new($"k{number}", bucket), new byte[1], DynamoContext.None, settings)).Error;
}
