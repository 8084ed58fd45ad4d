using Dynamo.Core.Buckets;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Simulation.Tests.Backups;
using Dynamo.Simulation.Tests.Disasters;
using Dynamo.Simulation.Tests.Feeds;
using Dynamo.Simulation.Tests.Indexes;
using Dynamo.Simulation.Tests.Journals;
using Dynamo.Simulation.Tests.Known;
using Dynamo.Simulation.Tests.Liveness;
using Dynamo.Simulation.Tests.World;
using Dynamo.Tests.Checker;

namespace Dynamo.Simulation.Tests.Mutations;

/// <summary>Scripts for the mutations that random runs rarely catch. Each returns what the checker has found.</summary>
internal static class Courses
{
    private static readonly SimOptions Three = new(Nodes: 3, Overrides: "dynamo.hints.max = 0\n");
    private static readonly SimOptions Five = new(Nodes: 5, Spares: 1);
    private static readonly Key Bucket = new(Workload.Plain, "");
    private static readonly Key[] Items = [.. Enumerable.Range(0, 16).Select(i => new Key(Workload.Plain, $"k{i}/a"))];

    public static IReadOnlyDictionary<string, Course> ByMutation { get; } = new Dictionary<string, Course>
    {
        ["HintsNotStored"] = new(Rule.Durable, Five, run => WriteToFallbacks(run, drops: false)),
        ["DropSkipsHints"] = new(Rule.DropHolds, Five, run => WriteToFallbacks(run, drops: true)),
        ["BackupsSkipHints"] = new(Rule.BackupHolds, Five, BackUpHints),
        ["BackupsSkipTombstones"] = new(Rule.BackupHolds, Three, BackUpBesideMissedDelete),
        ["ReapingGoesOn"] = new(Rule.BackupHolds, Five with { Grace = TimeSpan.FromSeconds(4) }, UndoCourses.PauseBackupAfterItsHints),
        ["PointsSkipHints"] = new(Rule.PointHolds, Five, FollowHints),
        ["PointsEndEarly"] = new(Rule.PointHolds, Three, PointCourses.WriteOften),
        ["BrokenLogsTrusted"] = new(Rule.PointHolds, Three, PointCourses.RestartAllNodes),
        ["PointsKeepReapedKeys"] = new(Rule.PointHolds, Three with { Grace = TimeSpan.FromSeconds(4) }, PointCourses.ReapBetweenPoints),
        ["CoverageUnchecked"] = new(Rule.PointHolds, Three, PointCourses.ReachOneNode),
        ["UndoIgnoresLiveValues"] = new(Rule.UndoHolds, Three, UndoCourses.UndoBesideLaterWrites),
        ["UndoKeepsNewKeys"] = new(Rule.UndoHolds, Three, UndoCourses.UndoBesideLaterWrites),
        ["PRIgnored"] = new(Rule.StrictQuorums, Three with { Shape = Five.Shape }, run => AskFallbacksStrictly(run, Verb.Get)),
        ["PWIgnored"] = new(Rule.StrictQuorums, Five, run => AskFallbacksStrictly(run, Verb.Put)),
        ["CachesOvertakenReads"] = new(Rule.Durable, Three with { HasColdReads = true }, RaceReadsWithCommits),
        ["IgnoresGaps"] = new(Rule.ReadsSeeWrites, Three, run => ReadWithoutHolders(run, allowsStale: false)),
        ["StaleNotMarked"] = new(Rule.ReadsSeeWrites, Three, run => ReadWithoutHolders(run, allowsStale: true)),
        ["RequirementsDropped"] = new(Rule.RequirementsHold, Three, ClaimInOrdinaryBucket),
        ["ChecksOwnRecordOnly"] = new(Rule.TrueConditions, Three, ClaimDeletedKeys),
        ["ReapedContextsPass"] = new(Rule.TrueConditions, Three with { Grace = TimeSpan.FromSeconds(4) }, PutWithReapedContext),
        ["QueriesReadOneReplica"] = new(Rule.CompleteQueries, Three, run =>
            AskStaleReplica(run, item => new(Verb.Query, Bucket) { Selection = new(item.Collection) })),
        ["ListingProofsSkipped"] = new(Rule.CompleteListing, Three, PageCourses.ListAfterMissedPuts),
        ["ProofsSkipped"] = new(Rule.CompleteQueries, Three, PageCourses.QueryAfterMissedPuts),
        ["ProofsLackTombstones"] = new(Rule.CompleteQueries, Three, PageCourses.QueryAfterMissedDeletes),
        ["RunsPatchedLate"] = new(Rule.CompleteQueries, Three, PageCourses.QueryBetweenPuts),
        ["WitnessesSeeNoKeys"] = new(Rule.StrictQuorums, Three, PageCourses.GetBatchAfterMissedPuts),
        ["PagesLoseContexts"] = new(Rule.BulkOrder, Three, PageCourses.OverwriteInBulk),
        ["PagesStoreOneWrite"] = new(Rule.BulkOrder, Three, PageCourses.OverwriteInBulk),
        ["ExportsReadOneReplica"] = new(Rule.CompleteListing, Three, run =>
            AskStaleReplica(run, _ => new(Verb.List, Bucket) { SpansBuckets = true })),
        ["EventsNotWrittenBack"] = new(Rule.FeedOrder, Three, FollowWriteOfOneReplica),
        ["BurialsNotListed"] = new(Rule.FeedMirrors, Three, FollowExpiry),
        ["CursorsNotExtended"] = new(Rule.FeedCursors, Three, FollowBeyondRetention),
        ["VouchesHideHints"] = new(Rule.DeletedStaysDeleted, Five with { Grace = TimeSpan.FromSeconds(4) }, DeleteBesideStuckHint),
        ["VouchesIgnored"] = new(Rule.Progress, new(Nodes: 8) { Grace = TimeSpan.FromSeconds(4) }, DeleteBesideOutages),
        ["StopsIgnoreMoves"] = new(Rule.SafeStops, new(Nodes: 3), StopAfterRaisingN),
        ["PatchesWriteBack"] = new(Rule.OptionsHold, new(Nodes: 3), ChangeTwoOptionsAtOnce),
        ["ProtectionIgnored"] = new(Rule.Durable, new(Nodes: 3), DropProtectedBucket),
        ["OrdersSeemRetired"] = new(Rule.OneOrder, ProjectionCourses.Options, ProjectionCourses.DeleteWithoutSequencer),
        ["HeartbeatsSeemFresh"] = new(Rule.OneOrder, ProjectionCourses.Options, ProjectionCourses.KillOnlySequencer),
        ["SequencersMissRestores"] = new(Rule.OneOrder, ProjectionCourses.Options, ProjectionCourses.RestoreUnderLiveQuery),
        ["EventTimesDropped"] = new(Rule.OneOrder, ProjectionCourses.Options, ProjectionCourses.SequenceBacklog),
        ["CutsNotStored"] = new(Rule.OneOrder, ProjectionCourses.Options, ProjectionCourses.LoseBatchOfOrder),
        ["RepairsKeepLaterEvents"] = new(Rule.TrueReplays, ProjectionCourses.Options, ProjectionCourses.RepairActor),
        ["UnreadableEventsPass"] = new(Rule.OneOrder, ProjectionCourses.Options, ProjectionCourses.MeetUnreadableEvent),
        ["BulkHidesDoubts"] = new(Rule.BulkOrder, Three, BulkCourse.RemoveBesidePausedNode),
        ["RemovalsLeaveUpdates"] = new(Rule.UpdatesApplyOnce, Three, DataCourses.RemoveBesideBusyWriter),
        ["UpdatesAlwaysResent"] = new(Rule.UpdatesApplyOnce, Three, DataCourses.IncrementAtPausedNode),
        ["LinesNotStored"] = new(Rule.LedgersAgree, ApplicationCourses.Options, ApplicationCourses.Book),
        ["LeasesExpireEarly"] = new(Rule.LeasesExclude, ApplicationCourses.Options, ApplicationCourses.Hold),
        ["FencesExpire"] = new(Rule.LeasesExclude, ApplicationCourses.Options, ApplicationCourses.Hold),
        ["CursorsSavedEarly"] = new(Rule.ProcessorsMirror, ApplicationCourses.Options, ApplicationCourses.Process),
        ["CursorsSavedUnheld"] = new(Rule.ProcessorsMirror, ApplicationCourses.Options, LeaseCourses.SuspendHandler),
        ["RenamedFencesRestart"] = new(Rule.ProcessorsMirror, ApplicationCourses.Options, LeaseCourses.RenameProcessor),
        ["RestoredFencesRepeat"] = new(Rule.LeasesExclude, ApplicationCourses.Options, LeaseCourses.RestoreLease),
        ["OperationIdsUnseen"] = new(Rule.UpdatesApplyOnce, WalletCourse.Options, WalletCourse.DebitThroughFaults),
        ["CallersShareOneQueue"] = new(Rule.Available, FloodCourses.Options, FloodCourses.FloodSharedClient),
        ["BucketsShareOneLimit"] = new(Rule.Available, FloodCourses.Options, FloodCourses.FloodCoordinators),
        ["FullQuorumsUnseen"] = new(Rule.Available, CrowdingCourses.WriteAll, CrowdingCourses.WriteAllBesideHungDisk),
        ["MovesUnseen"] = new(Rule.Available, LateReplicaCourses.SlowDetection, CrowdingCourses.ReadBesidePausedFormerPrimary),
        ["StopsUnannounced"] = new(Rule.Available, StopCourses.Options, StopCourses.StopBesideDeadMember),
        ["ClientsNotTold"] = new(Rule.Available, new(Nodes: 3), StopCourses.PutFromIdleClient),
        ["StoppingNodesVote"] = new(Rule.StoppingNodesAbstain, RestartCourses.FourNodes, RestartCourses.ReadDuringHandoff),
        ["HungDisksNotReported"] = new(Rule.SafeStops, new(Nodes: 3), RestartCourses.StopBesideHungDisk),
        ["SnapshotsNotRetaken"] = new(Rule.BackupEnds, new(Nodes: 3), RestartCourses.RestartDuringBackup),
        ["WalksEndEarly"] = new(Rule.RecoveryPoint, HandoffCourses.Options, HandoffCourses.StopWithSoleCopy),
        ["ComparisonsSkipTheQueue"] = new(Rule.StrictQuorums, HungDiskCourses.Options, HungDiskCourses.LoseDiskBesideSlowCoordinator),
        ["IdsIgnored"] = new(Rule.ClustersApart, Three, TwinCluster.MixDisks),
        ["IdsDiffer"] = new(Rule.RecoveryHolds, Three, run => { run.Pass(10); return run.Cluster.World.WrongRefusals; }),
        ["BothPlansWin"] = new(Rule.Convergence, Five, CommitRivalPlans),
        ["RestoresKeepTheirRing"] = new(Rule.RestoreHolds, new(Nodes: 3, Spares: 3), RestoreAroundJoins),
        ["ExpiriesCountAsWrites"] = new(Rule.RestoreHolds, MergeCourse.Options, MergeCourse.MergeSalvage),
        ["ConcurrentWritesHidden"] = new(Rule.RestoreHolds, MergeCourse.Options, MergeCourse.MergeSalvage),
        ["BucketsInUseFenced"] = new(Rule.Available, FenceCourses.Options, FenceCourses.MergeIntoBucketInUse),
        ["CheckpointsLackTimes"] = new(Rule.TrueLookups, new(Nodes: 3), BehindCourse.LookUpWithoutFollower),
        ["DeadFencesStay"] = new(Rule.Available, FenceCourses.Options, FenceCourses.KillRestoreAfterWrongClock),
        ["FencesStayAtContact"] = new(Rule.TrueLookups, FenceCourses.Options, FenceCourses.DropEntriesThroughCutOffNode),
        ["RefillsSkipIncoming"] = new(Rule.StrictQuorums, MoveCourses.OptionsOf(3, joiners: 1), MoveCourses.LoseDiskBesideJoiner),
        ["RemovalsDiscardMoves"] = new(Rule.StrictQuorums, MoveCourses.OptionsOf(3, joiners: 4), MoveCourses.RemoveNodeDuringJoin),
        ["LateReadsDropped"] = new(Rule.Available, Five, LateReplicaCourses.PauseFormerPrimary),
        ["LateWritesDropped"] = new(Rule.Available, new(Nodes: 3, Spares: 2), LateReplicaCourses.PauseJoiners),
        ["StaleNotAllowed"] = new(
            Rule.Available, LateReplicaCourses.SlowDetection, LateReplicaCourses.ReadStaleBesidePausedMajority),
        ["RemovalsLowerQuorums"] = new(Rule.StrictQuorums, Three with { Shape = Five.Shape }, ReadBesideRemovalOfStranger),
        ["SmallRingsUnmarked"] = new(
            Rule.StrictQuorums, MemberScripts.OneNode, run => MemberScripts.ReadFromNewNodes(MemberScripts.BeginGrowth(run))),
        ["RemovedNodesSeemLeft"] = new(Rule.StrictQuorums, RemovalCourses.Options, RemovalCourses.ReplaceBesideDownOwner),
        ["RemovalsHideLosses"] = new(Rule.NothingHidden, RemovalCourses.Options, RemovalCourses.ReplaceBothHolders),
        ["LateFoundersCountAsLost"] = new(Rule.TrueLosses, new(Nodes: 3) { HasLateFounder = true }, StartLateFounder),
        ["OldStoresTrustedInOutages"] = new(Rule.DeletedStaysDeleted, DisasterSite.OptionsOf(nodes: 5, hasSingle: false), run =>
            new DisasterRun(new DisasterSite(run.Cluster)).RollBackBesideLostDisk()),
        ["LostStoresSeemWhole"] = new(Rule.NothingHidden, DisasterSite.OptionsOf(nodes: 4, hasSingle: false), run =>
            new DisasterRun(new DisasterSite(run.Cluster)).LoseAllButOneDisk()),
    };

    /// <returns>The key's primaries, which run but have no room for the hints.</returns>
    private static SimNode[] WriteOnlyHints(ScriptedRun run)
    {
        var key = new Key(Workload.Scratch, "k");
        var primaries = run.Cluster.PrimariesOf(key.Stored);
        run.Kill(primaries);
        run.Put(key);
        foreach (var node in primaries) node.Disk.Room = DiskRoom.DeletesOnly;
        run.Start(primaries);
        return primaries;
    }

    private static IEnumerable<Violation> ClaimInOrdinaryBucket(ScriptedRun run)
    {
        run.Send(new Operation(Verb.PutIfAbsent, Items[0]) { RequiresLinearizable = true });
        run.Send(new Operation(Verb.Get, Items[0]));
        return run.Check();
    }

    private static IEnumerable<Violation> BackUpHints(ScriptedRun run)
    {
        WriteOnlyHints(run);
        var backups = new BackupOperator(run.Cluster, run.Workload, new Random(1));
        Assert.Null(run.Await(backups.TryBackUpAsync(run.Nodes)));
        return backups.CheckContents();
    }

    private static IEnumerable<Violation> FollowHints(ScriptedRun run)
    {
        WriteOnlyHints(run);
        return PointCourses.Follow(run, _ => { });
    }

    private static IEnumerable<Violation> BackUpBesideMissedDelete(ScriptedRun run)
    {
        var put = run.Send(new Operation(Verb.Put, new Key(Workload.Plain, "k")))[0];
        run.Pass(1);
        run.Cluster.World.StallsRepair = true;
        run.Kill(run.Nodes[2]);
        Assert.Contains(run.Nodes, _ => run.Send(new Operation(Verb.Delete, put.Key) { Basis = put, Saw = [put.Number] })[0].IsOk);
        run.Pass(6);
        run.Start(run.Nodes[2]);
        var backups = new BackupOperator(run.Cluster, run.Workload, new Random(1));
        Assert.Null(run.Await(backups.TryBackUpAsync(run.Nodes)));
        return backups.CheckContents();
    }

    // The only primary that runs has missed the put.
    private static IReadOnlyList<Violation> AskFallbacksStrictly(ScriptedRun run, Verb verb)
    {
        var key = new Key(Workload.Plain, "k");
        var primaries = run.Cluster.PrimariesOf(key.Stored);
        run.Cluster.World.StallsRepair = true;
        run.Kill(primaries[2]);
        run.Put(key);
        run.Pass(6);
        run.Kill(primaries[..2]);
        run.Start(primaries[2]);
        // The client may try each dead primary first.
        foreach (var _ in run.Nodes)
            run.Await(run.Workload.SendAsync(run.Workload.Endpoints[0], isStrict: true, new Operation(verb, key)));
        return run.Check();
    }

    private static IReadOnlyList<Violation> WriteToFallbacks(ScriptedRun run, bool drops)
    {
        var primaries = WriteOnlyHints(run);
        if (drops) run.Cluster.Finish(Simulation.BucketOperatorOf(run.Cluster, run.Workload, Scenario.Usual).DropAsync());
        foreach (var node in primaries) node.Disk.Room = DiskRoom.Enough;
        Assert.Empty(Simulation.Await(run.Cluster, Scenario.Usual, run.Stores.Obstacles));
        run.Stores.ReadAll();
        return run.Check();
    }

    // The fallback cannot reach the hint's owner until long after the tombstone's grace.
    private static IReadOnlyList<Violation> DeleteBesideStuckHint(ScriptedRun run)
    {
        var key = new Key(Workload.Plain, "k");
        var owner = run.Cluster.PrimariesOf(key.Stored)[2];
        run.Kill(owner);
        var put = run.Send(new Operation(Verb.Put, key))[0];
        run.Pass(1);
        var fallback = Assert.Single(run.Cluster.Members, node => node != owner && node.Engine!.Figures.Hints > 0);
        run.Cluster.World.Network.Cut(fallback.Id.Name, owner.Id.Name);
        run.Start(owner);
        Assert.True(run.Send(new Operation(Verb.Delete, key) { Basis = put, Saw = [put.Number] })[0].IsOk);
        run.Pass(40);
        Assert.Equal(1, fallback.Engine!.Figures.Hints);
        run.Cluster.World.Network.Heal();
        run.Pass(15);
        run.Stores.ReadAll();
        return run.Check();
    }

    private static IReadOnlyList<Violation> DeleteBesideOutages(ScriptedRun run)
    {
        var put = run.Send(new Operation(Verb.Put, new Key(Workload.Plain, "k")))[0];
        Assert.True(run.Send(new Operation(Verb.Delete, put.Key) { Basis = put, Saw = [put.Number] })[0].IsOk);
        new Outages(run.Cluster, run.Workload.History, new Random(1)) { Faults = [Fault.Crash] }.Begin();
        return run.Cluster.World.RunUntil(() => run.Cluster.Reaps > 0, TimeSpan.FromSeconds(90)) ? []
            : [new(Rule.Progress, "the tombstone is not reaped")];
    }

    // The cache is tiny, so each key is inspected before the next evicts it.
    private static IReadOnlyList<Violation> RaceReadsWithCommits(ScriptedRun run)
    {
        Key[] keys = [.. Enumerable.Range(0, 100).Select(_ => run.Workload.FreshKey(Workload.Plain))];
        run.Put(keys);
        foreach (var key in keys)
        {
            run.Send(new Operation(Verb.Get, key), new Operation(Verb.Put, key));
            run.Pass(0.1);
            run.Stores.ReadAll(key.Equals);
        }
        return run.Check();
    }

    private static IReadOnlyList<Violation> ReadWithoutHolders(ScriptedRun run, bool allowsStale)
    {
        WriteWithoutThirdNode(run);
        run.Kill(run.Nodes[..2]);
        run.Nodes[1].Disk.Wipe();
        run.Start(run.Nodes[1]);
        run.Send(Items.Select(item => new Operation(Verb.Get, item) { AllowsStale = allowsStale }));
        return run.Check();
    }

    private static IReadOnlyList<Violation> AskStaleReplica(ScriptedRun run, Func<Key, Operation> request)
    {
        WriteWithoutThirdNode(run);
        foreach (var node in run.Nodes[..2]) run.Cluster.World.Network.Cut("c1", node.Id.Name);
        foreach (var item in Items) run.Send(request(item));
        return run.Check();
    }

    private static IReadOnlyList<Violation> ClaimDeletedKeys(ScriptedRun run)
    {
        var puts = run.Send(Items.Select(item => new Operation(Verb.Put, item)));
        run.Pass(1);
        run.Cluster.World.StallsRepair = true;
        run.Kill(run.Nodes[2]);
        foreach (var put in puts) run.Send(new Operation(Verb.Delete, put.Key) { Basis = put, Saw = [put.Number] });
        run.Pass(6);
        run.Start(run.Nodes[2]);
        Assert.DoesNotContain(Items, item => run.Nodes[2].Engine!.Read(new RecordKey(item.Stored)).Versions.IsDeleted);
        // Slow reads ask a spare, and repair the stale replica only once that has responded too.
        run.Cluster.World.Network.Faults = new(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(150));
        foreach (var item in Items) run.Send(new Operation(Verb.PutIfAbsent, item));
        return run.Check();
    }

    private static IReadOnlyList<Violation> PutWithReapedContext(ScriptedRun run)
    {
        var key = new Key(Workload.Plain, "k");
        run.Put(key);
        var get = run.Send(new Operation(Verb.Get, key))[0];
        Assert.True(run.Send(new Operation(Verb.Delete, key) { Basis = get, Saw = get.Shown })[0].IsOk);
        Assert.True(run.Cluster.World.RunUntil(() => run.Nodes.All(node => node.Engine!.Figures.Keys == 0), TimeSpan.FromMinutes(1)));
        run.Send(new Operation(Verb.PutIfUnchanged, key) { Basis = get, Saw = get.Shown });
        return run.Check();
    }

    private static void WriteWithoutThirdNode(ScriptedRun run)
    {
        run.Cluster.World.StallsRepair = true;
        run.Kill(run.Nodes[2]);
        run.Put(Items);
        // The coordinators give up on the third copy.
        run.Pass(6);
        run.Start(run.Nodes[2]);
        Assert.Equal(0, run.Nodes[2].Engine!.Figures.Keys);
    }

    private static IEnumerable<Violation> FollowWriteOfOneReplica(ScriptedRun run)
    {
        var mirror = run.Follow(Workload.Plain);
        run.Cluster.World.StallsRepair = true;
        foreach (var node in run.Nodes)
        {
            run.Await(node.Engine!.WriteAsync(
                [new MergeIn(new(StorageKey.Of($"k-{node.Id}")), FeedStage.Value("v", store: 1), ConflictMode.Siblings)]));
        }
        run.Await(mirror.CatchUpAsync());
        return mirror.Copy.Violations;
    }

    private static IReadOnlyList<Violation> FollowExpiry(ScriptedRun run)
    {
        var mirror = run.Follow(Workload.Brief);
        run.Put(new Key(Workload.Brief, "k"));
        run.Pass(0.5);
        run.Await(mirror.CatchUpAsync());
        run.Pass(Workload.BriefTtl + 2);
        return run.Await(mirror.CheckAsync());
    }

    private static IEnumerable<Violation> FollowBeyondRetention(ScriptedRun run)
    {
        var mirror = run.Follow(Workload.Plain);
        foreach (var item in Items)
        {
            run.Put(item);
            run.Pass(1);
            run.Await(mirror.CatchUpAsync());
        }
        return mirror.Copy.Violations;
    }

    private static IEnumerable<Violation> StopAfterRaisingN(ScriptedRun run)
    {
        var buckets = Simulation.BucketOperatorOf(run.Cluster, run.Workload, Scenario.Usual);
        var restart = new RollingRestart(run.Cluster, run.Workload);
        run.Cluster.Finish(buckets.SetQuorumAsync(new(1, 1, 1), Workload.Plain));
        run.Pass(30);
        run.Put(Items);
        run.Cluster.Finish(buckets.SetQuorumAsync(new(3, 2, 2), Workload.Plain));
        for (var left = 60; !run.Await(restart.MayStopAsync(run.Nodes[2])); run.Pass(1)) Assert.NotEqual(0, left--);
        return restart.UnsafeStops;
    }

    // The rival's order is slow, so it arrives after the change of the TTL has ended.
    private static IReadOnlyList<Violation> ChangeTwoOptionsAtOnce(ScriptedRun run)
    {
        var (network, contact) = (run.Cluster.World.Network, run.Nodes[0]);
        var buckets = Simulation.BucketOperatorOf(run.Cluster, run.Workload, Scenario.Usual);
        var hasRead = false;
        var rival = run.Cluster.Admin("rival").ChangeBucketAsync(contact.Address, Workload.Brief, options =>
        {
            if (!hasRead) network.Cut("rival", contact.Id.Name);
            hasRead = true;
            return options with { WarnSiblings = 50 };
        }, TimeSpan.FromSeconds(10));
        Assert.True(run.Cluster.World.RunUntil(() => hasRead, TimeSpan.FromSeconds(5)));
        run.Cluster.Finish(buckets.ToggleTtlAsync());
        network.Heal();
        Assert.Equal(50, run.Await(rival).Options.WarnSiblings);
        run.Put(new Key(Workload.Brief, "k"));
        run.Pass(2 * Workload.BriefTtl);
        run.Stores.ReadAll();
        return run.Check();
    }

    private static IReadOnlyList<Violation> DropProtectedBucket(ScriptedRun run)
    {
        run.Put(new Key(Workload.Scratch, "k"));
        run.Cluster.Finish(Simulation.BucketOperatorOf(run.Cluster, run.Workload, Scenario.Usual).DropProtectedAsync());
        run.Pass(1);
        run.Stores.ReadAll();
        return run.Check();
    }

    private static IEnumerable<Violation> CommitRivalPlans(ScriptedRun run)
    {
        foreach (var other in run.Nodes[1..]) run.Cluster.World.Network.Cut(run.Nodes[0].Id.Name, other.Id.Name);
        foreach (var node in run.Nodes[..2]) run.Commit(node, ChangeKind.Leave, node);
        run.Pass(2);
        run.Cluster.World.Network.Heal();
        run.Pass(30);
        return run.Stores.Obstacles().Select(text => new Violation(Rule.Convergence, text));
    }

    private static IEnumerable<Violation> RestoreAroundJoins(ScriptedRun run)
    {
        var restores = new RestoreOperator(run.Cluster, run.Workload, run.Cluster.Stream("restores"));
        run.Await(restores.RestoreAsync(run.Nodes[0], unreachable: null, undeletes: false));
        run.Start(run.Nodes[3..]);
        run.Commit(run.Nodes[0], ChangeKind.Join, run.Nodes[3..]);
        run.Pass(15);
        Assert.True(run.Cluster.State.Ring.IsSettled);
        // Otherwise the former owners may hand the keys off before the reads.
        run.Cluster.World.StallsRepair = true;
        // Only a key whose read quorum has no former owner shows the fault.
        for (var i = 0; i < 4; i++)
            run.Cluster.Finish(restores.ReadAsync(run.Await(restores.RestoreAsync(run.Nodes[0], unreachable: null, undeletes: false))));
        return restores.Check();
    }

    // The removed node has never held the key, so its removal excuses nothing.
    private static IReadOnlyList<Violation> ReadBesideRemovalOfStranger(ScriptedRun run)
    {
        var key = new Key(Workload.Plain, "k");
        var primaries = run.Cluster.PrimariesOf(key.Stored);
        var stranger = run.Cluster.Members.Except(primaries).First();
        run.Cluster.World.StallsRepair = true;
        run.Kill([.. run.Cluster.Members.Except(primaries[..2])]);
        run.Put(key);
        // The coordinator gives up on the third copy.
        run.Pass(6);
        run.Start([.. run.Cluster.Members.Except(primaries[..2]).Except([stranger])]);
        run.Workload.History.BeginRemoval(site: null, [stranger.Disk.EverHeld.Keys]);
        run.Commit(primaries[2], ChangeKind.ForceRemove, stranger);
        foreach (var node in primaries[..2]) run.Cluster.World.Network.Cut("c1", node.Id.Name);
        foreach (var _ in primaries)
            run.Await(run.Workload.SendAsync(run.Workload.Endpoints[0], isStrict: true, new Operation(Verb.Get, key)));
        return run.Check();
    }

    private static IEnumerable<Violation> StartLateFounder(ScriptedRun run)
    {
        run.Start(run.Cluster.LateFounder!);
        return run.Stores.ReportedLosses();
    }

    internal sealed record Course(Rule Rule, SimOptions Options, Func<ScriptedRun, IEnumerable<Violation>> Script)
    {
        public Violation[] Run(Scenario scenario) => OwnThread.Run(() =>
        {
            using var run = new ScriptedRun(scenario, Options);
            return Script(run).ToArray();
        });
    }
}
