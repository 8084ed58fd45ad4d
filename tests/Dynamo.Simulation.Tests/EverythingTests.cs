using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests;

/// <summary>All faults at once, on clusters of many shapes, with every kind of request.</summary>
public sealed class EverythingTests(ITestOutputHelper output) : Judging(output)
{
    [Fact]
    public void With_all_faults_at_once_every_promise_holds()
    {
        var runs = Judged("everything");
        Output.WriteLine(MeetingTable.Of(runs));
        if (Simulation.IsOne) return;
        var met = runs.SelectMany(r => r.Meetings.Keys).ToHashSet();
        Assert.All(Enum.GetValues<Fault>(), fault => Assert.Contains($"{fault}", met));
        Assert.All(Enum.GetValues<Work>(), work => Assert.Contains(met, m => m.EndsWith($"× {work}")));
        Assert.NotEqual(0, runs.Sum(r => r.RingChanges));
    }
}
