using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Mutations;

/// <summary>Scripts in which a quorum needs a node that is paused for longer than the replica timeout.</summary>
internal static class LateReplicaCourses
{
    /// <summary>A paused node still counts as up when a request ends, as one with a hung disk does.</summary>
    public static readonly SimOptions SlowDetection = new(Nodes: 3, Overrides: "dynamo.gossip.acceptable-pause = 10s\n");

    private const double ShortPauseSeconds = 0.8, LongPauseSeconds = 5;
    private static readonly Key[] Keys = [.. Enumerable.Range(0, 32).Select(i => new Key(Workload.Plain, $"k{i}"))];

    /// <summary>N has risen from 1 to 3, and each key is still on its former primary alone.</summary>
    public static IEnumerable<Violation> PauseFormerPrimary(ScriptedRun run)
    {
        BeginRaisingN(run, former: new(1, 1, 1), Keys);
        return SendDuringPause(run, run.Nodes[..1], ShortPauseSeconds, key => new(Verb.Get, key));
    }

    /// <summary>Writes the keys under the former quorums, and raises N to 3. The move stays open.</summary>
    public static void BeginRaisingN(ScriptedRun run, QuorumRules former, params Key[] keys)
    {
        var buckets = Simulation.BucketOperatorOf(run.Cluster, run.Workload, Scenario.Usual);
        run.Cluster.Finish(buckets.SetQuorumAsync(former, Workload.Plain));
        run.Pass(30);
        run.Put(keys);
        run.Cluster.World.StallsRepair = true;
        run.Cluster.Finish(buckets.SetQuorumAsync(new(3, 2, 2), Workload.Plain));
    }

    /// <summary>Some keys have both joiners among their new primaries.</summary>
    public static IEnumerable<Violation> PauseJoiners(ScriptedRun run)
    {
        var joiners = run.Nodes[3..];
        run.Put(Keys);
        run.Start(joiners);
        run.Cluster.World.StallsRepair = true;
        run.Commit(run.Nodes[0], ChangeKind.Join, joiners);
        return SendDuringPause(run, joiners, ShortPauseSeconds, key => new(Verb.Put, key), isStrict: true);
    }

    public static IEnumerable<Violation> ReadStaleBesidePausedMajority(ScriptedRun run)
    {
        run.Put(Keys);
        return SendDuringPause(run, run.Nodes[1..], LongPauseSeconds, key => new(Verb.Get, key) { AllowsStale = true });
    }

    // The client reaches only the other nodes, so those coordinate.
    private static IEnumerable<Violation> SendDuringPause(
        ScriptedRun run, SimNode[] paused, double seconds, Func<Key, Operation> request, bool isStrict = false)
    {
        var endpoint = Simulation.Endpoint(2, run.Cluster, Scenario.Usual);
        foreach (var node in paused) run.Cluster.World.Network.Cut("c2", node.Id.Name);
        run.Pass(5);
        // The client opens its connections before the pause.
        run.Await(SendAsync(Keys.Select(key => new Operation(Verb.Get, key with { Name = $"other-{key.Name}" }))));

        foreach (var node in paused) node.Process.Pause();
        var sent = SendAsync(Keys.Select(request));
        run.Pass(seconds);
        foreach (var node in paused) node.Process.Resume();

        var failed = run.Await(sent).Where(operation => !operation.IsOk);
        return [.. failed.Select(operation => new Violation(Rule.Available, $"{operation}")), .. run.Check()];

        Task<Operation[]> SendAsync(IEnumerable<Operation> operations) =>
            Task.WhenAll([.. operations.Select(operation => run.Workload.SendAsync(endpoint, isStrict, operation))]);
    }
}
