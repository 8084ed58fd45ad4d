using Dynamo.Tests.Checker;
using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests;

/// <summary>
/// Breaks the product on purpose: the named rule must catch each mutation. More mutations need a scripted course
/// of events: <see cref="RuleTests"/> and <see cref="Feeds.FeedRuleTests"/>.
/// </summary>
public sealed class MutationTests(ITestOutputHelper output)
{
    // A mutation that one seed in four catches escapes all these seeds once in 100,000 changes of the product.
    private const int MaxSeed = 40;

    /// <summary>Each in a scenario that catches the mutation often.</summary>
    public static TheoryData<Rule, string> Mutations => new()
    {
        { Rule.Durable, "usual+AckBeforeCommit" },
        { Rule.Durable, "usual+MergeOverwrites" },
        { Rule.Durable, "usual+ReplacesUnseen" },
        { Rule.Durable, "usual+ReusesStoreId" },
        { Rule.Durable, "everything+HintsNotStored" },
        { Rule.Durable, "refills+PutsNotStored" },
        { Rule.ReadsSeeWrites, "strict+ReadsOfOthersEmpty" },
        { Rule.ReadsSeeWrites, "refills+IgnoresGaps" },
        { Rule.ReadsSeeWrites, "stale-rings+OldOwnersSuffice" },
        { Rule.ReadsSeeWrites, "data-types+CachesOvertakenReads" },
        { Rule.DeletedStaysDeleted, "reaps+AllAgreeToReap" },
        { Rule.DeletedStaysDeleted, "reaps+OldStoresTrusted" },
        { Rule.NoFalseSibling, "locks+ContextsIgnored" },
        { Rule.NothingWritten, "locks+FailuresSayNothingWritten" },
        { Rule.LastWriteWins, "clock-bucket+RepeatedPutsLoseSilently" },
        { Rule.UpdatesApplyOnce, "data-types+ResentUpdatesAreNew" },
        { Rule.UpdatesApplyOnce, "data-types+UpdateLogsDropped" },
        { Rule.AtomicMaps, "data-types+MapUpdatesLoseAField" },
        { Rule.TrueConditions, "locks+ConditionsIgnored" },
        { Rule.TrueConditions, "locks+ChecksOwnRecordOnly" },
        { Rule.OneWinner, "sheds-load+BusyNodesSkipped" },
        { Rule.Expiry, "locks+ValuesDoNotExpire" },
        { Rule.KeptTtl, "locks+KeepTtlDropped" },
        { Rule.CompleteListing, "locks+ListingsEndEarly" },
        { Rule.CompleteListing, "exports+ExportsReadOneReplica" },
        { Rule.CompleteQueries, "queries+QueriesReadOneReplica" },
        { Rule.OrderedQueries, "queries+QueriesIgnoreDirection" },
        { Rule.FeedMirrors, "feeds+CursorsNeverExpire" },
        { Rule.FeedMirrors, "usual+BurialsNotListed" },
        { Rule.FeedOrder, "refills+EventsNotWrittenBack" },
        { Rule.FeedCaughtUp, "refills+EarlyPagesSeemLast" },
        { Rule.FeedOrder, "refills+ReadsOfOthersEmpty" },
        { Rule.FeedCaughtUp, "refills+RefillsNotListed" },
        { Rule.FeedCursors, "feeds+CursorsNotExtended" },
        { Rule.Available, "lasting+FeedsNeedTwoCertainPrimaries" },
        { Rule.OptionsHold, "sheds-load+OptionsNotAwaited" },
        { Rule.DropHolds, "drops+DropSkipsHints" },
        { Rule.BackupHolds, "restores+SnapshotsLackAPartition" },
        { Rule.BackupEnds, "restores+BackupsNeedEveryNode" },
        { Rule.RestoreHolds, "restores+RestoresKeepTheirRing" },
        { Rule.Sessions, "sessions+ReplacesUnseen" },
        { Rule.Available, "lasting+EveryCrashLosesTail" },
        { Rule.Available, "lasting+StaleNotAllowed" },
        { Rule.ReadsSeeWrites, "refills+StaleNotMarked" },
        { Rule.Progress, "full-disks+FullNodesBlockFills" },
        { Rule.NotOutvoted, "full-disks+FullNodesVote" },
        { Rule.TrueLosses, "refills+GapsOverstated" },
        { Rule.SafeStops, "restarts+StopLeasesNotKept" },
        { Rule.SafeStops, "restarts+GapsNotReported" },
        { Rule.Convergence, "changes-ring+BothPlansWin" },
        { Rule.Convergence, "changes-ring+TablesDiffer" },
        { Rule.Convergence, "refills+TreesAgree" },
        { Rule.Convergence, "linked+SitesCompareNothing" },
        { Rule.DeletedStaysDeleted, "linked+DeletesStayLocal" },
        { Rule.RecoveryPoint, "linked+JournalsVouchForAll" },
        { Rule.AwaitedWrites, "linked+WaitsAlwaysSucceed" },
        { Rule.SeededReads, "linked+SeedingSkipped" },
        { Rule.BucketStays, "linked+ScopesIgnored" },
        { Rule.TrueCommands, "operators+SyncsProveNothing" },
        { Rule.HonestSites, "operators+GivingUpNotSaid" },
        { Rule.SafeOptions, "operators+ChangesSeemConfirmed" },
        { Rule.Progress, "operators+CleanStopsIgnored" },
    };

    [Theory]
    [MemberData(nameof(Mutations))]
    public void The_rule_catches_the_mutation(Rule rule, string mutant)
    {
        var caught = (
            from seed in Enumerable.Range(1, MaxSeed)
            from fault in Simulation.Run(seed, Scenario.Named(mutant) with { Sought = rule }).Faults
            where fault.StartsWith($"{rule}:", StringComparison.Ordinal)
            select $"seed {seed}: {fault}").FirstOrDefault();

        Assert.True(caught is not null, $"No seed up to {MaxSeed} of {mutant} breaks {rule}: the rule or the scenario is too weak.");
        output.WriteLine(caught);
    }

    [Fact]
    public void Each_promise_of_the_manual_names_a_rule_and_one_of_its_mutations()
    {
        var tested = Mutations.Select(row => $"| `{row[0]}` | `{((string)row[1]).Split('+')[1]}` |").ToArray();
        var promises = File.ReadLines(Path.Combine(AppContext.BaseDirectory, "promises.md"))
            .SkipWhile(line => !line.StartsWith('|')).TakeWhile(line => line.StartsWith('|')).Skip(2).ToArray();

        Assert.All(promises, promise => Assert.Contains(tested, end => promise.EndsWith(end, StringComparison.Ordinal)));
        Assert.All(Enum.GetNames<Rule>(), rule =>
            Assert.Contains(promises, promise => promise.Contains($"`{rule}`", StringComparison.Ordinal)));
    }
}
