using Dynamo.Simulation.Tests.Backups;
using Dynamo.Simulation.Tests.Journals;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>Scripts for faults of persistent actors.</summary>
internal static class JournalScripts
{
    /// <summary>Each backup reaches one node late, while actors save snapshots and delete the events before them.</summary>
    public static SimulationRun BackUpCompactingActors()
    {
        using var run = new ScriptedRun(Scenario.Usual, new(Nodes: 5));
        var users = new JournalUsers(run.Cluster, run.Workload, changesN: false) { IsCompacting = true };
        var backups = new BackupOperator(run.Cluster, run.Workload, new Random(1));
        var living = users.RunAsync();
        run.Pass(3);
        foreach (var late in run.Nodes.Concat(run.Nodes)) Assert.Null(run.Await(backups.TryBackUpWithLagAsync(late)));
        run.Workload.IsOver = true;
        run.Cluster.Finish(living);
        foreach (var node in run.Nodes) run.Cluster.Kill(node, losesTail: false);
        foreach (var backup in backups.Restorable.TakeWhile(_ => !users.Violations.Any()))
        {
            using var rebuild = new Rebuild(run.Cluster, backup);
            Assert.Null(rebuild.TryRestore(backups.Target));
            run.Cluster.Finish(users.CheckCopyAsync(rebuild.Cluster, isRestored: true));
        }
        return run.Summary(users.Violations);
    }
}
