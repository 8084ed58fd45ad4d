using Dynamo.Backup.Undo;
using Dynamo.Core.Storage;
using Dynamo.Protocol;
using Dynamo.Simulation.Tests.Harness;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Backups;

internal static class UndoCourses
{
    /// <summary>Keys get every combination of a put, a delete or nothing before, during and after a mistake.</summary>
    public static IEnumerable<Violation> UndoBesideLaterWrites(ScriptedRun run)
    {
        Key[] keys = [.. Enumerable.Range(0, 27).Select(i => new Key(Workload.Plain, $"k{i}"))];
        var backups = new BackupOperator(run.Cluster, run.Workload, new Random(1));
        var admin = run.Cluster.Admin(BackupMutations.RestoreProcess);
        WriteAndBackUp(digit: 1);
        WriteAndBackUp(digit: 3);
        var (earlier, later) = (backups.Restorable.First(), backups.Restorable.Last());
        Undo(isDryRun: true);
        Write(digit: 9);
        Undo(isDryRun: false);
        run.Pass(1);
        return new UndoRules(run.Workload.History, earlier.Start, later.End)
            .Check(run.Send(keys.Select(key => new Operation(Verb.Get, key))));

        void Write(int digit)
        {
            run.Send(keys.Index().Where(key => key.Index / digit % 3 > 0)
                .Select(key => new Operation(key.Index / digit % 3 == 1 ? Verb.Overwrite : Verb.Remove, key.Item)));
            run.Pass(0.1);
        }

        void WriteAndBackUp(int digit)
        {
            Write(digit);
            Assert.Null(run.Await(backups.TryBackUpAsync(run.Nodes)));
            run.Pass(0.1);
        }

        void Undo(bool isDryRun) => run.Await(
            new ClusterUndo(admin, run.Nodes[0].Address, backups.Target, TimeSpan.FromSeconds(5), null, default) { Random = new(1) }
                .RunAsync(earlier.Name, later.Name, new() { Bucket = Workload.Plain, IsDryRun = isDryRun }));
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
