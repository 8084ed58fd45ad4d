using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests.Deletes;

/// <summary>Tombstones are reaped during faults.</summary>
[Trait("Level", "Soak")]
public sealed class ReapingTests(ITestOutputHelper output) : Judging(output)
{
    [Fact]
    public void Tombstones_are_reaped_during_and_after_faults_and_nothing_deleted_comes_back()
    {
        AssertReached("reaps", run => run.EarlyReaps > 0);
        AssertReached("reaps", run => run.LateReaps > 0);
        AssertReached("reaps", run => run.OldStores > 0);
    }
}
