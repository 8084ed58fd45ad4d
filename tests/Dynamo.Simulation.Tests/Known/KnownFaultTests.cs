using Dynamo.Simulation.Tests.Liveness;
using Dynamo.Simulation.Tests.World;
using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests.Known;

/// <summary>Each known fault is an expected failure, which fails once its script passes.</summary>
public sealed class KnownFaultTests(ITestOutputHelper output)
{
    // A theory needs a row, also once the list is empty.
    public static TheoryData<string> Names => [.. KnownFaults.All.Select(fault => fault.Name).DefaultIfEmpty("")];

    [Theory]
    [MemberData(nameof(Names))]
    public void A_known_fault_still_shows_and_matches_its_signature(string name)
    {
        if (KnownFaults.All.SingleOrDefault(known => known.Name == name) is not { } fault) return;

        var run = OwnThread.Run(fault.Script);

        Assert.True(run.Faults.Count == 0, $"the signature of {fault.Name} misses: {string.Join('\n', run.Faults)}");
        Assert.True(run.Known.ContainsKey(fault.Name), $"{fault.Name} is fixed: move its script to {nameof(Fixed)}");
        output.WriteLine(run.Known[fault.Name]);
    }

    public static TheoryData<int> FixedIndexes => [.. Enumerable.Range(0, Fixed.Count())];

    public static TheoryData<int> LongFixedIndexes => [.. Enumerable.Range(0, LongFixed.Count())];

    [Theory]
    [MemberData(nameof(FixedIndexes))]
    public void No_fixed_fault_returns(int index) => AssertPasses(Fixed.ElementAt(index));

    [Theory]
    [MemberData(nameof(LongFixedIndexes))]
    [Trait("Level", "Soak")]
    public void No_fixed_fault_with_a_long_script_returns(int index) => AssertPasses(LongFixed.ElementAt(index));

    /// <summary>The scripts of the faults that have left the list.</summary>
    internal static IEnumerable<Func<SimulationRun>> Fixed =>
    [
        MemberScripts.ReadStaleFromLonelyNode,
        MemberScripts.ReadRegisterFromLonelyNode,
        FeedScripts.LengthenFeedAtLonelyNode,
        () => LinkScripts.CrashCollectorsInTurn(WireMutation.None),
        LinkScripts.RestoreThroughJoiningNode,
        DisasterScripts.RollBackAfterEarlyCopy,
        MemberScripts.CrashAfterBucketChange,
        MemberScripts.RestartFirstContact,
        MemberScripts.LoseDiskBesideLateFounder,
        DisasterScripts.DeleteOnOldStores,
        DisasterScripts.WriteThroughRenewedNode,
        MemberScripts.ReadWhileOneNodeGrows,
        MemberScripts.BackUpWhileOneNodeGrows,
        IndexScripts.IndexLocalBucket,
        IndexScripts.DeclareUnderLastWriteWins,
        MemberScripts.JoinAfterMissedRollCalls,
        ContextScripts.WriteBesideUnseenReplacement,
        DisasterScripts.LoseNewDiskInPartition,
        DisasterScripts.FoundBesideLostNewDisk,
        DisasterScripts.LoseBothNewDisksInTurn,
        RegisterScripts.QueryAfterRefusedPut,
        () => RegisterScripts.GetOnSlowDisksAfterRefusedPut(syncMs: 700),
        () => RegisterScripts.GetOnSlowDisksAfterRefusedPut(syncMs: 1000),
        () => RegisterScripts.GetOnSlowDisksAfterRefusedPut(syncMs: 1400),
        CrowdingCourses.ReadInNodeBesidePausedFormerPrimary,
        () => CrowdingCourses.PutIfAbsentBesidePausedFirstReplica(quietOnesAreConditional: false),
        () => CrowdingCourses.PutIfAbsentBesidePausedFirstReplica(quietOnesAreConditional: true),
        CrowdingCourses.WriteAllPrimariesBesidePausedNode,
    ];

    /// <summary>Such scripts that take more than ten seconds.</summary>
    private static IEnumerable<Func<SimulationRun>> LongFixed =>
    [
        JournalScripts.BackUpCompactingActors,
        IndexScripts.RebuildIndexedCluster,
    ];

    private static void AssertPasses(Func<SimulationRun> script)
    {
        var run = OwnThread.Run(script);

        Assert.Empty(run.Faults.Concat(run.Known.Values));
    }
}
