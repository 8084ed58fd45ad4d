using System.Runtime.CompilerServices;
using Dynamo.Tests.Checker;
using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests.Mutations;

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
        { Rule.Durable, "refills+PutsNotStored" },
        { Rule.ReadsSeeWrites, "refills+ReadsOfOthersEmpty" },
        { Rule.StrictQuorums, "strict+ReadsOfOthersEmpty" },
        { Rule.StrictQuorums, "stale-rings+OldOwnersSuffice" },
        { Rule.DeletedStaysDeleted, "reaps+AllAgreeToReap" },
        { Rule.DeletedStaysDeleted, "reaps+OldStoresTrusted" },
        { Rule.NoFalseSibling, "locks+ContextsIgnored" },
        { Rule.NothingWritten, "locks+FailuresSayNothingWritten" },
        { Rule.NothingWritten, "locks+FastPathKeepsBuffer" },
        { Rule.LastWriteWins, "clock-bucket+RepeatedPutsLoseSilently" },
        { Rule.UpdatesApplyOnce, "resends-updates+ResentUpdatesAreNew" },
        { Rule.UpdatesApplyOnce, "resends-updates+UpdateLogsDropped" },
        { Rule.AtomicMaps, "data-types+MapUpdatesLoseAField" },
        { Rule.TrueConditions, "locks+ConditionsIgnored" },
        { Rule.OneWinner, "sheds-load+BusyNodesSkipped" },
        { Rule.Linearizable, "linearizable+PromisesDoNotBind" },
        { Rule.Linearizable, "linearizable+ProposalsNotAdopted" },
        { Rule.Linearizable, "linearizable+RoundsSkipped" },
        { Rule.RequirementsHold, "linearizable+RequirementsDropped" },
        { Rule.Expiry, "locks+ValuesDoNotExpire" },
        { Rule.KeptTtl, "locks+KeepTtlDropped" },
        { Rule.CompleteListing, "locks+ListingsEndEarly" },
        { Rule.OrderedQueries, "queries+QueriesIgnoreDirection" },
        { Rule.FeedMirrors, "feeds+CursorsNeverExpire" },
        { Rule.FeedCaughtUp, "refills+EarlyPagesSeemLast" },
        { Rule.FeedOrder, "refills+ReadsOfOthersEmpty" },
        { Rule.TrueLookups, "indexes+EntryChecksFindNothing" },
        { Rule.TrueLookups, "indexes+SuccessorsNotWritten" },
        { Rule.TrueLookups, "declared-indexes+UnbuiltIndexesServe" },
        { Rule.Available, "lasting+FeedsNeedTwoCertainPrimaries" },
        { Rule.OptionsHold, "sheds-load+OptionsNotAwaited" },
        { Rule.OptionsHold, "sheds-load+RefusedPatchesApply" },
        { Rule.BackupHolds, "restores+SnapshotsLackAPartition" },
        { Rule.BackupEnds, "restores+BackupsNeedEveryNode" },
        { Rule.Sessions, "sessions+ReplacesUnseen" },
        { Rule.BulkOrder, "locks+BulkWritesRace" },
        { Rule.GrantsHold, "grants+RefusedRequestsRun" },
        { Rule.GrantsHold, "grants+ResponsesNotRedacted" },
        { Rule.TrueReplays, "journals+JournalsUseOneReplica" },
        { Rule.TrueReplays, "journals+OldestEpochsWin" },
        { Rule.TrueReplays, "journals+ClaimsMissTails" },
        { Rule.OneOrder, "journals+SequencersForgetProgress" },
        { Rule.OneOrder, "journals+SequencersMissChanges" },
        { Rule.Available, "lasting+EveryCrashLosesTail" },
        { Rule.Available, "lasting+StaleNotAllowed" },
        { Rule.Available, "lasting-registers+LateVotesDropped" },
        { Rule.Available, "lasting-registers+FullDisksOnlyAbstain" },
        { Rule.Progress, "full-disks+FullNodesBlockFills" },
        { Rule.Progress, "hung-disks+ComparisonsOutwaitDeadlines" },
        { Rule.NotOutvoted, "full-disks+FullNodesVote" },
        { Rule.TrueLosses, "refills+GapsOverstated" },
        { Rule.NothingDestroyed, "disasters+DiscardsForced" },
        { Rule.SettingsSurviveJoins, "disasters+DiskOptionsWin" },
        { Rule.SafeStops, "restarts+StopLeasesNotKept" },
        { Rule.SafeStops, "restarts+GapsNotReported" },
        { Rule.StoppingNodesAbstain, "restarts+StoppingNodesVote" },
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

    public static TheoryData<string> Scripted => [.. Courses.ByMutation.Keys];

    /// <summary>A scenario that exercises the rule.</summary>
    internal static string ScenarioOf(Rule rule) => Mutations.Where(row => (Rule)row[0] == rule)
        .Select(row => ((string)row[1]).Split('+')[0]).FirstOrDefault("swarm");

    [Theory]
    [MemberData(nameof(Scripted))]
    [Trait("Level", "Soak")]
    public void A_scripted_course_breaks_the_rule_only_with_the_mutation(string mutation)
    {
        var course = Courses.ByMutation[mutation];

        Assert.Empty(course.Run(Scenario.Usual));
        Assert.Contains(course.Run(Scenario.Named($"usual+{mutation}")), violation => violation.Rule == course.Rule);
    }

    [Theory]
    [MemberData(nameof(Mutations))]
    [Trait("Level", "Soak")]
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
        var tested = Mutations.Select(row => $"| `{row[0]}` | `{((string)row[1]).Split('+')[1]}` |")
            .Concat(Courses.ByMutation.Select(course => $"| `{course.Value.Rule}` | `{course.Key}` |"))
            .Concat(Enum.GetNames<Linearizable.LedgerMutation>().Select(name => $"| `{Rule.LedgersAgree}` | `{name}` |")).ToArray();
        var promises = File.ReadLines(RulesPage())
            .SkipWhile(line => !line.StartsWith('|')).TakeWhile(line => line.StartsWith('|')).Skip(2).ToArray();

        Assert.All(promises, promise => Assert.Contains(tested, end => promise.EndsWith(end, StringComparison.Ordinal)));
        Assert.All(Enum.GetNames<Rule>(), rule =>
            Assert.Contains(promises, promise => promise.Contains($"`{rule}`", StringComparison.Ordinal)));
    }

    private static string RulesPage([CallerFilePath] string here = "") =>
        Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "..", "docs", "internals", "rules.md");
}
