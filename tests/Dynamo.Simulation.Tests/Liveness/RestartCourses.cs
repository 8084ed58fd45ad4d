using Dynamo.Protocol;
using Dynamo.Simulation.Tests.Backups;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Liveness;

/// <summary>Planned restarts beside a slow disk, a hung disk and a backup.</summary>
internal static class RestartCourses
{
    public static readonly SimOptions FourNodes = new(Nodes: 4);

    /// <summary>A fallback takes the put that the stopping node refuses, and a third primary stores it late.</summary>
    public static IEnumerable<Violation> ReadDuringHandoff(ScriptedRun run)
    {
        var (node, slow) = (run.Nodes[1], run.Nodes[2]);
        Key[] keys =
        [
            .. Enumerable.Range(0, 1000).Select(i => new Key(Workload.Plain, $"k{i}/a"))
                .Where(key => run.Cluster.PrimariesOf(key.Stored) is var all && all.Contains(node) && all.Contains(slow))
                .Take(40),
        ];
        slow.Disk.Stall = TimeSpan.FromMilliseconds(200);
        run.Cluster.Finish(SimCluster.RunStopSequenceAsync(node));

        List<Violation> misses = [];
        foreach (var key in keys)
        {
            run.Put(key);
            var reads = run.Send(
                new Operation(Verb.Get, key),
                new Operation(Verb.Query, new Key(key.Bucket, "")) { Selection = new(key.Collection) });
            Assert.All(reads, read => Assert.True(read.IsOk, $"{read}"));
            if (!reads[0].Shown.Any()) misses.Add(new(Rule.ReadsSeeWrites, $"{reads[0]}"));
        }
        Assert.True(run.Send(new Operation(Verb.List, new Key(Workload.Plain, "")))[0].IsOk);

        Assert.NotEqual(0, run.Cluster.World.Tally.CountOf(Rule.StoppingNodesAbstain));
        return [.. run.Cluster.World.VotesInHandoffs, .. misses, .. run.Check()];
    }

    /// <summary>Every write needs both other nodes, so only the node with the hung disk may stop.</summary>
    public static IEnumerable<Violation> StopBesideHungDisk(ScriptedRun run)
    {
        var restart = new RollingRestart(run.Cluster, run.Workload);
        run.Nodes[0].Disk.IsHung = true;
        run.Put(new Key(Workload.Plain, "k"));
        run.Pass(5);

        if (!run.Await(restart.MayStopAsync(run.Nodes[1]))) Assert.True(run.Await(restart.MayStopAsync(run.Nodes[0])));

        return restart.UnsafeStops;
    }

    /// <summary>All nodes restart empty during a backup.</summary>
    /// <returns>The backup's failure.</returns>
    public static string? EmptyDuringBackup(ScriptedRun run)
    {
        run.Put([.. Enumerable.Range(0, 40).Select(i => new Key(Workload.Plain, $"k{i}"))]);
        var backup = new BackupOperator(run.Cluster, run.Workload, new Random(1)).TryBackUpAsync(run.Nodes[..1]);
        var (world, hasSnapshot) = (run.Cluster.World, false);
        world.Arrived += (_, message) => hasSnapshot |= message is SnapshotCoverage;
        Assert.True(world.RunUntil(() => hasSnapshot, TimeSpan.FromSeconds(30)));
        var command = world.Network.Process(BackupMutations.BackupProcess);
        command.Pause();
        run.Cluster.StartEmpty(run.Nodes);
        run.Cluster.InitSoon();
        run.Pass(8);
        command.Resume();
        return run.Await(backup);
    }

    /// <summary>Two nodes restart in turn during each of the backup's first two attempts. The first is its contact.</summary>
    public static IEnumerable<Violation> RestartDuringBackup(ScriptedRun run)
    {
        run.Put([.. Enumerable.Range(0, 40).Select(i => new Key(Workload.Plain, $"k{i}"))]);
        var (world, backups) = (run.Cluster.World, new BackupOperator(run.Cluster, run.Workload, new Random(1)));
        var command = world.Network.Process(BackupMutations.BackupProcess);
        var hasSnapshot = false;
        world.Arrived += (_, message) => hasSnapshot |= message is SnapshotCoverage;

        var backup = backups.TryBackUpAsync(run.Nodes[..1]);
        RestartInTurn(run.Nodes[..2]);
        RestartInTurn(run.Nodes[1..]);

        return run.Await(backup) is { } failure ? [new(Rule.BackupEnds, failure)] : backups.CheckContents();

        void RestartInTurn(SimNode[] nodes)
        {
            Assert.True(world.RunUntil(() => hasSnapshot || backup.IsCompleted, TimeSpan.FromSeconds(30)));
            command.Pause();
            foreach (var node in nodes)
            {
                run.Cluster.Stop(node, () => run.Cluster.Start(node));
                run.Pass(8);
            }
            command.Resume();
            var hasRetaken = false;
            world.Arrived += (_, message) => hasRetaken |= message is TakeSnapshot;
            Assert.True(world.RunUntil(() => hasRetaken || backup.IsCompleted, TimeSpan.FromSeconds(30)));
            hasSnapshot = false;
        }
    }
}
