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
        _ => message,
    };
}
