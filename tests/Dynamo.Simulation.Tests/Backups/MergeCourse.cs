using Dynamo.Backup.Salvage;
using Dynamo.Backup.Tests;
using Dynamo.Core.Backup;
using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Simulation.Tests.Linearizable;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;
using static Dynamo.Simulation.Tests.Linearizable.LinearizableStage;

namespace Dynamo.Simulation.Tests.Backups;

/// <summary>A linearizable bucket is rebuilt from a backup, and then gets the salvage of a lost node.</summary>
internal static class MergeCourse
{
    public static readonly SimOptions Options = new(Nodes: 3, Partitions: 4) { Grace = TimeSpan.FromSeconds(4) };

    private static readonly TimeSpan Reservation = TimeSpan.FromSeconds(3);

    public static IEnumerable<Violation> MergeSalvage(ScriptedRun run)
    {
        var stage = new LinearizableStage(run.Cluster);
        stage.Switch(isOn: true);
        using var backups = new MemoryTarget();
        using var salvages = new MemoryTarget();
        stage.Claim("claimed-again", "first owner");
        var reserved = stage.Claim("confirmed", "reserved", Reservation);
        var backup = run.Await(MadeBackup.ReadAsync(backups, stage.BackUp(backups).Name));

        run.Await(stage.Client.PutIfUnchangedAsync(KeyOf("confirmed"), Bytes("for good"), reserved.Context));
        run.Await(stage.Client.RemoveAsync(KeyOf("claimed-again")));
        Assert.True(run.Cluster.World.RunUntil(
            () => stage.RecordsOf("claimed-again").All(record => record.IsEmpty), TimeSpan.FromMinutes(2)));
        stage.Claim("claimed-again", "second owner");
        run.Pass(1);
        using var dump = DumpOf(run.Cluster, ["claimed-again", "confirmed"]);
        var salvage = run.Await(new SalvageWriter(salvages, ConflictMode.Siblings, null, default).RunAsync(dump));
        foreach (var node in run.Nodes) run.Cluster.Kill(node, losesTail: false);

        using var rebuild = new Rebuild(run.Cluster, backup);
        Assert.Null(rebuild.TryRestore(backups));
        return rebuild.Merge(salvages, run.Await(MadeBackup.ReadAsync(salvages, salvage.Name)), Bucket);
    }

    private static MemoryStream DumpOf(SimCluster cluster, string[] names)
    {
        var node = cluster.Nodes[0];
        var state = new ByteWriter();
        StateCodec.Write(state, node.State);
        var page = new ByteWriter();
        var engine = node.Engine!;
        foreach (var key in names.Select(name => KeyOf(name).ToStorageKey()))
            new BackupItem(key, engine.Read(new RecordKey(key)).Versions.Committed()).Write(page, new ByteWriter());
        var header = new DumpHeader(cluster.Name, node.Id.Name, engine.Store, names.Length, state.ToArray(), default);
        var summary = new DumpSummary(names.Length, Hints: 0, SetAside: 0, Damaged: 0, Reasons: []);
        var dump = new MemoryStream();
        foreach (var frame in (byte[][])[header.ToBytes(), page.ToArray(), [], summary.ToBytes()])
            StoreDump.WriteFrame(dump, frame);
        dump.Position = 0;
        return dump;
    }
}
