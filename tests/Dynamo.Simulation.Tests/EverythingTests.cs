using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests;

/// <summary>All faults at once, on clusters of many shapes, with every kind of request.</summary>
[Trait("Level", "Soak")]
public sealed class EverythingTests(ITestOutputHelper output) : Judging(output)
{
    [Fact]
    public void With_all_faults_at_once_every_promise_holds()
    {
        foreach (var fault in Enum.GetNames<Fault>()) AssertReached("everything", run => run.Meetings.ContainsKey(fault), fault);
        foreach (var work in Enum.GetNames<Work>())
            AssertReached("everything", run => run.Meetings.Keys.Any(met => met.EndsWith($"× {work}")), work);
        AssertReached("everything", run => run.RingChanges > 0);
    }
}
