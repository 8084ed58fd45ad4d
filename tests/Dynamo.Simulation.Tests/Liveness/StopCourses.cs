using Dynamo.Client;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>Conditional puts after a clean stop: before the peers notice it, and once the node runs again.</summary>
internal static class StopCourses
{
    public static readonly SimOptions Options = new(Nodes: 5);

    /// <summary>The dead member keeps the stopping node from proving its handoff.</summary>
    public static IEnumerable<Violation> StopBesideDeadMember(ScriptedRun run) => StopBesideDeadMember(run, Workload.Plain);

    public static IEnumerable<Violation> StopBesideDeadMember(ScriptedRun run, string bucket)
    {
        run.Kill(run.Nodes[^1]);
        return StopAndPut(run, bucket, isOwed: primaries => !primaries.Contains(run.Nodes[^1]));
    }

    /// <param name="isOwed">Whether the other nodes can serve a key with these primaries.</param>
    /// <param name="meanwhile">Runs once the stop has begun.</param>
    public static IEnumerable<Violation> StopAndPut(
        ScriptedRun run, string bucket, Func<SimNode[], bool> isOwed, Action<Task>? meanwhile = null)
    {
        var node = run.Nodes[0];
        Key[] keys =
        [
            .. Enumerable.Range(0, 1000).Select(i => new Key(bucket, $"k{i}"))
                .Where(key => run.Cluster.PrimariesOf(key.Stored) is var primaries && primaries[0] == node && isOwed(primaries))
                .Take(8),
        ];
        Assert.NotEmpty(keys);
        run.Put(new Key(bucket, "first"));
        var stop = SimCluster.RunStopSequenceAsync(node);
        meanwhile?.Invoke(stop);
        run.Cluster.Finish(stop);
        run.Pass(3);
        // A real node falls silent before its connections close.
        node.Process.Pause();

        var puts = run.Send(keys.Select(key => new Operation(Verb.PutIfAbsent, key)));

        return [.. puts.Where(put => !put.IsOk).Select(put => new Violation(Rule.Available, $"{put}")), .. run.Check()];
    }

    /// <summary>The whole stop falls between two refreshes of the client's directory.</summary>
    public static IEnumerable<Violation> PutFromIdleClient(ScriptedRun run)
    {
        var key = new Key(Workload.Plain, "k");
        var node = run.Cluster.PrimariesOf(key.Stored)[0];
        var client = run.Cluster.Client(
            "idle", resendsPuts: false, change: options => options with { RefreshInterval = TimeSpan.FromMinutes(1) });
        run.Await(client.GetAsync(key.ForClient));
        run.Pass(3);
        run.Cluster.Finish(SimCluster.RunStopSequenceAsync(node));
        // A real node falls silent before its connections close.
        node.Process.Pause();

        var put = run.Await(client.TryPutAsync(key.ForClient, new byte[1], DynamoContext.None));

        return put.IsDone ? [] : [new Violation(Rule.Available, put.Error.Message)];
    }

    /// <summary>Races clients that each reach only one node. All nodes must be up: no split view is excused.</summary>
    public static IEnumerable<Violation> RaceThroughEachNode(ScriptedRun run)
    {
        var (world, history) = (run.Cluster.World, run.Workload.History);
        var racers = new Workload(history, [.. run.Nodes.Select(ClientOf)], world.Delay);
        run.Pass(3);
        history.AgreedFrom = history.Now;
        for (var i = 0; i < 16; i++) run.Cluster.Finish(racers.RaceAsync());
        return run.Check();

        ClientEndpoint ClientOf(SimNode contact)
        {
            var name = $"racer-{contact.Id}";
            var client = run.Cluster.Client(name, resendsPuts: false);
            foreach (var other in run.Nodes.Except([contact])) world.Network.Cut(name, other.Id.Name);
            return new ClientEndpoint(client, Scenario.Usual.Grace / 2);
        }
    }
}
