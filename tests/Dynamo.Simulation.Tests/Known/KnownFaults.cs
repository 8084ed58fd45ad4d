using Dynamo.Core.Buckets;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>A fault of the product that has been found and is not fixed yet.</summary>
/// <param name="Script">Shows the fault, and nothing else.</param>
/// <param name="Signature">
/// Whether a violation in any run is this fault. It names the rules and the circumstances, since it hides what it matches.
/// </param>
internal sealed record KnownFault(string Name, Func<SimulationRun> Script, Func<Violation, SimWorld, bool> Signature);

/// <summary>
/// The one list of known faults. Runs report them as known, and pass. Once a fault is fixed, delete its entry, and name
/// its script in <see cref="KnownFaultTests.Fixed"/>.
/// </summary>
internal static class KnownFaults
{
    // The rules that a read breaks if its replicas are wrongly empty, also as a part of a write.
    private static readonly Rule[] ReadRules =
    [
        Rule.ReadsSeeWrites, Rule.StrictQuorums, Rule.TrueConditions, Rule.CompleteListing, Rule.CompleteQueries,
        Rule.Sessions, Rule.BulkOrder, Rule.UpdatesApplyOnce, Rule.LastWriteWins, Rule.DeletedStaysDeleted, Rule.DropHolds,
    ];

    public static IReadOnlyList<KnownFault> All { get; } =
    [
        new("restarted-founders-report-loss", MemberScripts.RestartFirstFounders, (found, world) =>
            found.Rule == Rule.TrueLosses && world.Clusters.SelectMany(cluster => cluster.Nodes).Any(IsMistakenForReplacement)),
        new("growing-ring-says-not-found", MemberScripts.ReadWhileOneNodeGrows, (found, world) =>
            ReadRules.Contains(found.Rule) && MeetsGrowthOfShortRing(found, world)),
        new("growing-ring-backs-up-nothing", MemberScripts.BackUpWhileOneNodeGrows, (found, world) =>
            (found.Rule == Rule.BackupHolds || (found.Rule == Rule.SafeStops && found.Says("its only copy")))
            && MeetsGrowthOfShortRing(found, world)),
        new("index-leaks-local-bucket", IndexScripts.IndexLocalBucket, (found, _) =>
            found.Rule == Rule.BucketStays && found.Says("holds index entries")),
        new("linked-site-builds-no-index", IndexScripts.DeclareUnderLastWriteWins, (found, world) =>
            found.Rule == Rule.Available && found.Says("the index of the linked site") && found.Says("indexes need siblings")
            && world.Cluster!.Shape.Default.Conflicts == ConflictMode.LastWriteWins),
        new("restored-index-finds-too-few", IndexScripts.RebuildIndexedCluster, (found, _) =>
            found.Rule == Rule.RestoreHolds && found.Says("the restored declared index misses")),
    ];

    /// <returns>Null: the violation is new.</returns>
    public static string? NameOf(Violation found, SimWorld world) => All.FirstOrDefault(fault => fault.Signature(found, world))?.Name;

    private static bool Says(this Violation found, string text) => found.Text.Contains(text, StringComparison.Ordinal);

    // A ring with fewer nodes than the bucket's N was gaining a node, by a join or a replacement.
    private static bool MeetsGrowthOfShortRing(Violation found, SimWorld world) => (
        from cluster in world.Clusters
        where found.Site is null || found.Site == cluster.Name
        from growth in cluster.Growths
        let state = growth.State
        let n = found.Bucket is null ? state.ReplicaCounts(cluster.Shape.Default).Max()
            : state.OptionsOf(found.Bucket, cluster.Shape.Default).Quorum.N
        where state.Ring.From.Nodes.Count < n
        select growth.Period).Any(period => found.Times.Any(time => period.Overlaps(time.Start, time.End)));

    private static bool IsMistakenForReplacement(SimNode node) => node is { RestartedUndecided: true, Disk.Losses: [] };
}
