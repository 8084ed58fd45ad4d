using Dynamo.Core.Buckets;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>Scripts for faults of declared indexes. Each runs a small world without faults.</summary>
internal static class IndexScripts
{
    private static readonly Scenario Indexed = new()
    {
        IsSwarm = true,
        IsPinned = true,
        Nodes = 1,
        Partitions = 8,
        HasIndex = true,
        IsIndexDeclared = true,
        HasFeed = false,
        Faults = [],
    };

    public static SimulationRun IndexLocalBucket() => ClusterRun.Run(1, Indexed with { Sites = 2, LocalBuckets = [IndexUser.Bucket] });

    public static SimulationRun DeclareUnderLastWriteWins() =>
        ClusterRun.Run(1, Indexed with { Sites = 2, DefaultConflicts = ConflictMode.LastWriteWins });

    /// <summary>A lookup races with the index's follower, so this takes the first of a few seeds that finds anything.</summary>
    public static SimulationRun RebuildIndexedCluster() => Enumerable.Range(1, 8)
        .Select(seed => ClusterRun.Run(seed, Indexed with { BacksUp = true, Rebuilds = true }))
        .FirstOrDefault(run => run.Known.Count + run.Faults.Count > 0, new(Seed: 0, Faults: []));
}
