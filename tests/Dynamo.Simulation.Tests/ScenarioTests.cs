using Dynamo.Tests.Checker;
using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests;

/// <summary>Every scenario, without mutations.</summary>
public sealed class ScenarioTests(ITestOutputHelper output) : Judging(output)
{
    public static TheoryData<string> Scenarios => [.. Scenario.Names];

    [Theory]
    [MemberData(nameof(Scenarios))]
    public void Every_promise_holds(string scenario) => AssertReached(Judged(scenario).Sum(run => run.Acked));

    [Fact]
    public void Every_rule_judges_something()
    {
        var tally = Tally.Sum(Scenario.Names.SelectMany(Runs).Select(run => run.Judged));

        Output.WriteLine($"{tally}");
        if (!Simulation.IsOne) Assert.Empty(tally.IdleRules);
    }
}
