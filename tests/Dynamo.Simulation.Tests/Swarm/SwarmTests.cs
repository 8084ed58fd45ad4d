using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests.Swarm;

/// <summary>Worlds that their seeds draw.</summary>
[Trait("Level", "Soak")]
public sealed class SwarmTests(ITestOutputHelper output) : Judging(output)
{
    [Fact]
    public void Every_fault_and_every_kind_of_work_is_met()
    {
        foreach (var fault in Enum.GetNames<Fault>()) AssertReached("swarm", run => run.Meetings.ContainsKey(fault), fault);
        foreach (var work in Enum.GetNames<Work>())
            AssertReached("swarm", run => run.Meetings.Keys.Any(met => met.EndsWith($"× {work}", StringComparison.Ordinal)), work);
        AssertReached("swarm", run => run.RingChanges > 0);
    }

    [Fact]
    public void Every_feature_is_judged_after_some_action() => Assert.All(Enum.GetNames<Feature>(), feature =>
        AssertReached("swarm", run => run.Pairs.Any(pair => pair.StartsWith($"{feature} ", StringComparison.Ordinal)), feature));
}
