using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Simulation.Tests.World;

/// <summary>Breaks backups and restores in the messages that their commands receive.</summary>
internal sealed class BackupMutations(SimProcess process)
{
    public const string BackupProcess = "backup";
    public const string RestoreProcess = "restore";
    private RingVersion? _firstRing;
    private ReadAnswers? _firstRead;

    public object Apply(WireMutation mutation, object message) => (mutation, process.Name, message) switch
    {
        (WireMutation.BackupsSkipHints, BackupProcess, HintsHeld held) => held with { Hints = [] },
        (WireMutation.SnapshotsLackAPartition, BackupProcess, SnapshotState state) =>
            state with { Parts = state.Parts.RemoveAll(part => part.Partition == 0) },
        (WireMutation.ReapingGoesOn, BackupProcess, ClusterDirectory directory) => directory with
        {
            State = directory.State with { Header = directory.State.Header with { Level = FeatureLevel.V0150 } },
        },
        (WireMutation.UndoIgnoresLiveValues, RestoreProcess, ReadAnswers read) => new ReadAnswers(
        [
            .. read.Answers.Zip((_firstRead ??= read).Answers, (now, then) => now with { Set = new(now.Set!.Clock, then.Set!.Siblings) }),
        ]),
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
