using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Breaks backups and restores in the messages that their commands receive.</summary>
internal sealed class BackupMutations(SimProcess process)
{
    public const string BackupProcess = "backup";
    public const string RestoreProcess = "restore";
    public const string FollowerProcess = "follower";
    private RingVersion? _firstRing;
    private ReadAnswers? _firstRead;
    private ulong? _log;

    public object Apply(WireMutation mutation, object message) => (mutation, process.Name, message) switch
    {
        (WireMutation.BackupsSkipHints, BackupProcess, HintsHeld held) => held with { Hints = [] },
        (WireMutation.SnapshotsLackAPartition, BackupProcess, SnapshotState state) =>
            state with { Parts = state.Parts.RemoveAll(part => part.Partition == 0) },
        (WireMutation.ReapingGoesOn, BackupProcess, ClusterDirectory directory) => directory with
        {
            State = directory.State with { Header = directory.State.Header with { Level = FeatureLevel.V0150 } },
        },
        (WireMutation.PointsSkipHints, FollowerProcess, HintsHeld held) => held with { Hints = [] },
        (WireMutation.PointsEndEarly, FollowerProcess, ReapingHeld held) => held with { MaxSkewMs = -1000 },
        (WireMutation.BrokenLogsTrusted, _, LogKeys keys) => keys with { Id = _log ??= keys.Id },
        (WireMutation.BrokenLogsTrusted, _, TakePoint point) when point.Since.Log != _log =>
            point with { Since = new(_log!.Value, long.MaxValue) },
        (WireMutation.PointsKeepReapedKeys, FollowerProcess, ChangedKeys changed) =>
            new ChangedKeys([.. changed.Keys.Where(key => !StoredAnywhere(key).IsEmpty)]),
        (WireMutation.CoverageUnchecked, FollowerProcess, SnapshotCoverage reply) =>
            reply with { Coverage = reply.Coverage with { MinCopies = 3 } },
        (WireMutation.CoverageUnchecked, FollowerProcess, ClusterDirectory directory) => directory with
        {
            State = directory.State with { BucketTable = ClusterState.Empty.BucketTable },
            Defaults = directory.Defaults with { Quorum = directory.Defaults.Quorum with { W = 3 } },
        },
        (WireMutation.UndoIgnoresLiveValues, RestoreProcess, ReadAnswers read) => _firstRead ??= read,
        (WireMutation.UndoIgnoresLiveValues, _, WriteBatch writes) => writes with
        {
            Items = [.. writes.Items.Select(item => item.Cause == WriteCause.Transfer
                ? item with { Set = new(item.Set.Clock.Join(StoredAnywhere(item.Key).Clock), item.Set.Siblings) }
                : item)],
        },
        (WireMutation.UndoKeepsNewKeys, _, WriteBatch writes) => writes with
        {
            Items = [.. writes.Items.Select(item =>
                item is { Cause: WriteCause.Transfer, Set.IsDeleted: true } ? item with { Set = VersionSet.Empty } : item)],
        },
        (WireMutation.BackupsNeedEveryNode, BackupProcess, SnapshotCoverage reply) =>
            reply with { Coverage = reply.Coverage with { MinCopies = 1 } },
        (WireMutation.RestoresKeepTheirRing, RestoreProcess, ClusterDirectory { State.Ring.Serving.IsNone: false } directory) =>
            directory with { State = directory.State with { Ring = _firstRing ??= directory.State.Ring } },
        (WireMutation.BucketsInUseFenced, RestoreProcess, BucketSizesPage page) =>
            new BucketSizesPage([.. page.Buckets.Select(size => size with { Keys = 0 })]),
        (WireMutation.DeadFencesStay, Indexes.IndexUsers.Finder, ClusterDirectory directory) =>
            directory with { State = WithOpenFences(directory.State, directory.ClusterName) },
        (WireMutation.ExpiriesCountAsWrites, _, ReadAnswers read) when IsRestore =>
            read with { Answers = [.. read.Answers.Select(WithExpiryAsWrite)] },
        (WireMutation.ConcurrentWritesHidden, _, ReadAnswers read) when IsRestore =>
            read with { Answers = [.. read.Answers.Select(answer => answer with { Set = VersionSet.Empty })] },
        (WireMutation.ConcurrentWritesHidden, _, ClientReplies { Replies: [RequestFailed failed] } replies)
            when IsRestore && failed.Kind == FailureKind.ConditionFailed =>
            replies with { Replies = [new GetReply(failed.Id, [], Context: default, Answered: 0)] },
        _ => message,
    };

    // In a rebuilt cluster, the name of the process has a prefix.
    private bool IsRestore => process.Name.EndsWith(RestoreProcess, StringComparison.Ordinal);

    private static VersionSet StoredAnywhere(StorageKey key) => SimWorld.Current!.Cluster!.Members
        .Aggregate(VersionSet.Empty, (all, node) => all.Merge(node.Engine!.Read(new RecordKey(key)).Versions));

    // Only the tombstone of an expiry has no write id.
    private static ReadAnswer WithExpiryAsWrite(ReadAnswer answer)
    {
        if (answer.Set is not { Siblings: [{ IsTombstone: true, WriteId: 0 }] } set) return answer;
        var write = new Dot(new Tenure(new StoreId(1), 1), 1);
        return answer with { Set = new VersionSet(set.Clock.With(write), set.Siblings) };
    }

    private static ClusterState WithOpenFences(ClusterState state, string site) => state.BucketTable.Registers
        .Where(named => named.Name == BucketFill.RestoreRegister(site))
        .Aggregate(state, (all, named) => all.With(named with { Register = named.Register with { Value = BucketFill.Open } }));
}
