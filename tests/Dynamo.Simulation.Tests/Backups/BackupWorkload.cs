using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Backups;

/// <summary>Runs the real backup and restore commands beside the workload, on targets in memory.</summary>
internal sealed class BackupWorkload(SimCluster cluster, Workload workload)
{
    private readonly BackupOperator _backups = new(cluster, workload, cluster.Stream("backups"));
    private readonly RestoreOperator _restores = new(cluster, workload, cluster.Stream("restores"));

    public Task RunAsync() => Task.WhenAll(_backups.RunAsync(), _restores.RunAsync());

    /// <summary>The last check of a run, because it leaves nodes down.</summary>
    /// <param name="faults">Those found so far. Without any, the cluster has converged.</param>
    public Violation[] Check(Violation[] faults) =>
    [
        .. faults,
        .. (faults.Length == 0 ? _backups.CheckLiveness() : []).Concat(_backups.CheckContents()).Concat(_restores.Check()),
    ];
}
