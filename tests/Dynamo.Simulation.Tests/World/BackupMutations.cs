using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Breaks backups and restores in the messages that their commands receive.</summary>
internal sealed class BackupMutations(SimProcess process)
{
    public const string BackupProcess = "backup";
    public const string RestoreProcess = "restore";
    private RingVersion? _firstRing;

    public object Apply(WireMutation mutation, object message) => (mutation, process.Name, message) switch
    {
        (WireMutation.BackupsSkipHints, BackupProcess, HintsHeld held) => held with { Hints = [] },
        (WireMutation.SnapshotsLackAPartition, BackupProcess, SnapshotState state) =>
            state with { Parts = state.Parts.RemoveAll(part => part.Partition == 0) },
        (WireMutation.BackupsNeedEveryNode, BackupProcess, SnapshotCoverage reply) =>
            reply with { Coverage = reply.Coverage with { MinCopies = 1 } },
        (WireMutation.RestoresKeepTheirRing, RestoreProcess, ClusterDirectory { State.Ring.Serving.IsNone: false } directory) =>
            directory with { State = directory.State with { Ring = _firstRing ??= directory.State.Ring } },
        (WireMutation.BucketsInUseFenced, RestoreProcess, BucketSizesPage page) =>
            new BucketSizesPage([.. page.Buckets.Select(size => size with { Keys = 0 })]),
        (WireMutation.DeadFencesStay, Indexes.IndexUsers.Finder, ClusterDirectory directory) =>
            directory with { State = WithOpenFences(directory.State, directory.ClusterName) },
        _ => message,
    };

    private static ClusterState WithOpenFences(ClusterState state, string site) => state.BucketTable.Registers
        .Where(named => named.Name == BucketFill.RestoreRegister(site))
        .Aggregate(state, (all, named) => all.With(named with { Register = named.Register with { Value = BucketFill.Open } }));
}
