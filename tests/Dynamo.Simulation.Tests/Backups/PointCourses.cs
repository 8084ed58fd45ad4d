using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.Harness;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Backups;

internal static class PointCourses
{
    private static readonly Key Key = new(Workload.Plain, "k");

    public static IEnumerable<Violation> WriteOften(ScriptedRun run) => Follow(run, _ =>
    {
        for (var i = 0; i < 20; i++)
        {
            run.Send(new Operation(Verb.Overwrite, Key));
            run.Pass(0.2);
        }
    });

    /// <summary>Between two points, every node restarts after a write.</summary>
    public static IEnumerable<Violation> RestartAllNodes(ScriptedRun run) => Follow(run, follower =>
    {
        follower.Pause();
        run.Put(Key);
        foreach (var node in run.Nodes)
        {
            run.Kill(node);
            run.Start(node);
        }
        follower.Resume();
    });

    /// <summary>Between two points, a key is deleted and its tombstone is reaped.</summary>
    public static IEnumerable<Violation> ReapBetweenPoints(ScriptedRun run) => Follow(run, follower =>
    {
        run.Put(Key);
        run.Pass(3.5);
        follower.Pause();
        run.Send(new Operation(Verb.Remove, Key));
        Assert.True(run.Cluster.World.RunUntil(
            () => run.Nodes.All(node => node.Engine!.Read(new RecordKey(Key.Stored)).Versions.IsEmpty), TimeSpan.FromSeconds(90)));
        follower.Resume();
    });

    /// <summary>The follower reaches only the node that misses a write.</summary>
    public static IEnumerable<Violation> ReachOneNode(ScriptedRun run) => Follow(run, follower =>
    {
        var network = run.Cluster.World.Network;
        follower.Pause();
        foreach (var node in run.Nodes[..2]) network.Cut(node.Id.Name, run.Nodes[2].Id.Name);
        Assert.Contains(run.Nodes, _ => run.Send(new Operation(Verb.Overwrite, Key))[0].IsOk);
        foreach (var node in run.Nodes[..2]) network.Cut(follower.Name, node.Id.Name);
        follower.Resume();
        run.Pass(10);
        network.Heal();
    });

    public static IEnumerable<Violation> Follow(ScriptedRun run, Action<SimProcess> course)
    {
        var points = new PointOperator(run.Cluster, run.Workload);
        SimProcess? follower = null;
        run.Cluster.World.Arrived += (at, message) => follower ??= message is ChangedKeys ? at : null;
        var following = points.RunAsync();
        run.Pass(3.5);
        course(follower!);
        run.Pass(15);
        run.Workload.IsOver = true;
        run.Cluster.Finish(following);
        return points.Check();
    }
}
