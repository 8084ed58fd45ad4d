using Dynamo.Tests.Checker;
using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests;

/// <summary>
/// Breaks the product on purpose: the named rule must catch each mutation. More mutations need a scripted course
/// of events: <see cref="RuleTests"/> and <see cref="Feeds.FeedRuleTests"/>.
/// </summary>
public sealed class MutationTests(ITestOutputHelper output)
{
    /// <summary>Each with a seed that catches the mutation. <see cref="MutationSeeds"/> renews stale seeds.</summary>
    public static TheoryData<Rule, string, int> Mutations => new()
    {
        { Rule.Durable, "usual+AckBeforeCommit", 1 },
        { Rule.Durable, "usual+MergeOverwrites", 2 },
        { Rule.Durable, "usual+ReplacesUnseen", 1 },
        { Rule.Durable, "usual+ReusesStoreId", 8 },
        { Rule.Durable, "everything+HintsNotStored", 31 },
        { Rule.Durable, "refills+PutsNotStored", 2 },
        { Rule.ReadsSeeWrites, "strict+ReadsOfOthersEmpty", 3 },
        { Rule.ReadsSeeWrites, "refills+IgnoresGaps", 7 },
        { Rule.ReadsSeeWrites, "stale-rings+OldOwnersSuffice", 1 },
        { Rule.ReadsSeeWrites, "data-types+CachesOvertakenReads", 2 },
        { Rule.DeletedStaysDeleted, "reaps+AllAgreeToReap", 1 },
        { Rule.NoFalseSibling, "locks+ContextsIgnored", 1 },
        { Rule.NothingWritten, "locks+FailuresSayNothingWritten", 3 },
        { Rule.LastWriteWins, "clock-bucket+RepeatedPutsLoseSilently", 4 },
        { Rule.UpdatesApplyOnce, "data-types+ResentUpdatesAreNew", 2 },
        { Rule.UpdatesApplyOnce, "data-types+UpdateLogsDropped", 12 },
        { Rule.AtomicMaps, "data-types+MapUpdatesLoseAField", 2 },
        { Rule.TrueConditions, "locks+ConditionsIgnored", 1 },
        { Rule.TrueConditions, "locks+ChecksOwnRecordOnly", 16 },
        { Rule.OneWinner, "sheds-load+BusyNodesSkipped", 1 },
        { Rule.Expiry, "locks+ValuesDoNotExpire", 5 },
        { Rule.KeptTtl, "locks+KeepTtlDropped", 3 },
        { Rule.CompleteListing, "locks+ListingsEndEarly", 2 },
        { Rule.CompleteListing, "exports+ExportsReadOneReplica", 4 },
        { Rule.CompleteQueries, "queries+QueriesReadOneReplica", 18 },
        { Rule.OrderedQueries, "queries+QueriesIgnoreDirection", 1 },
        { Rule.FeedMirrors, "feeds+CursorsNeverExpire", 8 },
        { Rule.FeedMirrors, "usual+BurialsNotListed", 1 },
        { Rule.FeedOrder, "refills+EventsNotWrittenBack", 4 },
        { Rule.FeedCaughtUp, "refills+EarlyPagesSeemLast", 1 },
        { Rule.FeedOrder, "refills+ReadsOfOthersEmpty", 5 },
        { Rule.FeedCaughtUp, "refills+RefillsNotListed", 32 },
        { Rule.FeedCursors, "feeds+CursorsNotExtended", 6 },
        { Rule.Available, "lasting+FeedsNeedTwoCertainPrimaries", 4 },
        { Rule.OptionsHold, "sheds-load+OptionsNotAwaited", 1 },
        { Rule.DropHolds, "drops+DropSkipsHints", 14 },
        { Rule.BackupHolds, "restores+SnapshotsLackAPartition", 1 },
        { Rule.BackupEnds, "restores+BackupsNeedEveryNode", 2 },
        { Rule.RestoreHolds, "restores+RestoresKeepTheirRing", 8 },
        { Rule.Sessions, "sessions+ReplacesUnseen", 1 },
        { Rule.Available, "lasting+EveryCrashLosesTail", 1 },
        { Rule.Available, "lasting+StaleNotAllowed", 1 },
        { Rule.ReadsSeeWrites, "refills+StaleNotMarked", 8 },
        { Rule.Progress, "lasting+FullNodesBlockFills", 3 },
        { Rule.NotOutvoted, "lasting+FullNodesVote", 109 },
        { Rule.TrueLosses, "refills+GapsOverstated", 1 },
        { Rule.SafeStops, "restarts+GapsNotReported", 1 },
        { Rule.Convergence, "changes-ring+BothPlansWin", 13 },
        { Rule.Convergence, "changes-ring+TablesDiffer", 1 },
        { Rule.Convergence, "refills+TreesAgree", 1 },
        { Rule.Convergence, "linked+SitesCompareNothing", 1 },
        { Rule.DeletedStaysDeleted, "linked+DeletesStayLocal", 2 },
        { Rule.RecoveryPoint, "linked+JournalsVouchForAll", 1 },
        { Rule.AwaitedWrites, "linked+WaitsAlwaysSucceed", 10 },
        { Rule.SeededReads, "linked+SeedingSkipped", 1 },
        { Rule.BucketStays, "linked+ScopesIgnored", 1 },
        { Rule.TrueCommands, "operators+SyncsProveNothing", 1 },
        { Rule.HonestSites, "operators+GivingUpNotSaid", 10 },
        { Rule.SafeOptions, "operators+ChangesSeemConfirmed", 7 },
        { Rule.Progress, "operators+CleanStopsIgnored", 2 },
    };

    [Theory]
    [MemberData(nameof(Mutations))]
    public void The_rule_catches_the_mutation(Rule rule, string mutant, int seed)
    {
        var run = Simulation.Run(seed, Scenario.Named(mutant));

        foreach (var fault in run.Faults) output.WriteLine(fault);
        Assert.True(MutationSeeds.Catches(rule, run), $"""
            Seed {seed} of {mutant} does not break the rule {rule}.
            If the product or the simulation has changed, the seed is probably stale. To replace all stale seeds:
            {MutationSeeds.Command}
            """);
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
