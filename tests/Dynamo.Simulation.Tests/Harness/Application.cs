using Dynamo.Backup.Format;
using Dynamo.Simulation.Tests.Swarm;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Harness;

/// <summary>The user of one feature, which runs beside the workers and judges what it is told.</summary>
/// <param name="RunAsync">Ends with the workload.</param>
/// <param name="CheckAsync">Runs once the replicas have converged.</param>
/// <param name="Violations">Those found so far.</param>
internal sealed record Application(Feature Feature, Func<Task> RunAsync, Func<Task> CheckAsync, Func<IEnumerable<Violation>> Violations)
{
    /// <summary>Checks the feature in a linked site that has converged too.</summary>
    public Func<SimSite, Task> CheckLinkedAsync { get; init; } = _ => Task.CompletedTask;

    /// <summary>Checks the feature in a new cluster, as soon as a backup has been restored there.</summary>
    public required Func<SimCluster, Manifest, Task> CheckRestoredAsync { get; init; }
}
