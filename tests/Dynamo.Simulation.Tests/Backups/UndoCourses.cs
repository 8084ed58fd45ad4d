using Dynamo.Backup.Undo;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.Harness;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Backups;

internal static class UndoCourses
{
    /// <inheritdoc cref="UndoBesideLaterWrites(SimCluster, Workload)" path="/summary"/>
    public static IEnumerable<Violation> UndoBesideLaterWrites(ScriptedRun run) => UndoBesideLaterWrites(run.Cluster, run.Workload);

    /// <summary>Keys get every combination of a put, a delete or nothing before, during and after a mistake.</summary>
    /// <param name="cluster">All its faults have ended.</param>
    public static IEnumerable<Violation> UndoBesideLaterWrites(SimCluster cluster, Workload workload)
    {
        Key[] keys = [.. Enumerable.Range(0, 27).Select(i => new Key(Workload.Plain, $"undone-{i}"))];
        var backups = new BackupOperator(cluster, workload, new Random(1));
        var admin = cluster.Admin(BackupMutations.RestoreProcess);
        var members = backups.AwaitCalm();
        WriteAndBackUp(digit: 1);
        WriteAndBackUp(digit: 3);
        var (earlier, later) = (backups.Restorable.First(), backups.Restorable.Last());
        Undo(isDryRun: true);
        Write(digit: 9);
        Undo(isDryRun: false);
        Pass(1);
        return new UndoRules(workload.History, earlier.Start, later.End).Check(Send(keys.Select(key => new Operation(Verb.Get, key))));

        void Write(int digit)
        {
            Send(keys.Index().Where(key => key.Index / digit % 3 > 0)
                .Select(key => new Operation(key.Index / digit % 3 == 1 ? Verb.Overwrite : Verb.Remove, key.Item)));
            Pass(0.1);
        }

        void WriteAndBackUp(int digit)
        {
            Write(digit);
            Assert.Null(Await(backups.TryBackUpAsync(members)));
            Pass(0.1);
        }

        void Undo(bool isDryRun) => Await(
            new ClusterUndo(admin, members[0].Address, backups.Target, TimeSpan.FromSeconds(5), null, default) { Random = new(1) }
                .RunAsync(earlier.Name, later.Name, new() { Bucket = Workload.Plain, IsDryRun = isDryRun }));

        Operation[] Send(IEnumerable<Operation> requests) =>
            Await(Task.WhenAll([.. requests.Select(request => workload.SendAsync(workload.Endpoints[0], isStrict: true, request))]));

        T Await<T>(Task<T> task) => cluster.Run(task, TimeSpan.FromMinutes(5));

        void Pass(double seconds) => cluster.World.RunFor(TimeSpan.FromSeconds(seconds));
    }

    /// <summary>A backup reads a hint with a deleted value, and then stands still while the hint is handed off.</summary>
    public static IEnumerable<Violation> PauseBackupAfterItsHints(ScriptedRun run)
    {
        var (key, world) = (new Key(Workload.Plain, "k"), run.Cluster.World);
        var owner = run.Cluster.PrimariesOf(key.Stored)[2];
        run.Kill(owner);
        var put = run.Send(new Operation(Verb.Put, key))[0];
        run.Pass(1);
        var fallback = Assert.Single(run.Cluster.Members, node => node != owner && node.Engine!.Figures.Hints > 0);
        world.Network.Cut(fallback.Id.Name, owner.Id.Name);
        run.Start(owner);
        Assert.True(run.Send(new Operation(Verb.Delete, key) { Basis = put, Saw = [put.Number] })[0].IsOk);
        run.Pass(1);
        SimProcess? paused = null;
        world.Arrived += (at, message) =>
        {
            if (paused is null && message is RecordsPage) (paused = at).Pause();
        };
        var backups = new BackupOperator(run.Cluster, run.Workload, new Random(1));
        var backup = backups.TryBackUpAsync(run.Nodes);
        run.Pass(1);
        world.Network.Heal();
        run.Pass(45);
        Assert.Equal(0, fallback.Engine!.Figures.Hints);
        paused!.Resume();
        Assert.Null(run.Await(backup));
        Assert.True(world.RunUntil(() => owner.Engine!.Read(new RecordKey(key.Stored)).Versions.IsEmpty, TimeSpan.FromSeconds(40)));
        return backups.CheckContents();
    }
}
