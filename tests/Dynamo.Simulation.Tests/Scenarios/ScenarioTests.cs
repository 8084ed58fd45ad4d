using Dynamo.Simulation.Tests.Mutations;
using Dynamo.Tests.Checker;
using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests.Scenarios;

/// <summary>Every scenario, without mutations.</summary>
public sealed class ScenarioTests(ITestOutputHelper output) : Judging(output)
{
    public static TheoryData<string> Scenarios => [.. Scenario.Names];

    // The swarm draws its features and faults from those of the other scenarios.
    [Theory]
    [InlineData("usual", 1)]
    [InlineData(Scenario.SwarmName, 4)]
    public void Every_promise_holds_in_the_first_seeds(string scenario, int seeds) =>
        AssertReached(scenario, run => run.Acked > 0, fixedSeeds: seeds);

    [Theory]
    [MemberData(nameof(Scenarios))]
    [Trait("Level", "Soak")]
    public void Every_promise_holds(string scenario) =>
        AssertReached(scenario, run => run.Acked > 0, fixedSeeds: scenario == Scenario.SwarmName ? 8 : 2);

    [Fact]
    public void A_search_gives_half_of_its_seeds_to_the_swarm_and_each_scenario_meets_both_message_paths()
    {
        string[] others = [.. Scenario.Names.Except([Scenario.SwarmName])];
        var seeds = Enumerable.Range(5_000_001, 32 * others.Length).ToLookup(Scenario.NameFor);

        Assert.Equal(16 * others.Length, seeds[Scenario.SwarmName].Count());
        Assert.Equal(4 * others.Length, seeds[Scenario.SwarmName].Count(seed => seed % 4 == 0));
        Assert.All(others, name => Assert.InRange(seeds[name].Count(), 15, 17));
        Assert.All(others, name => Assert.InRange(seeds[name].Count(seed => seed % 4 == 0), 2, 6));
    }

    [Fact]
    [Trait("Level", "Soak")]
    public void Every_rule_judges_something()
    {
        var tally = Tally.Sum(Scenario.Names.SelectMany(name => Judged(name)).Select(run => run.Judged));

        Output.WriteLine($"{tally}");
        // Two seeds can miss a rare case, such as the seeding of a site.
        foreach (var rule in tally.IdleRules)
            AssertReached(MutationTests.ScenarioOf(rule), run => run.Judged.ContainsKey($"{rule}"), $"the rule {rule}");
    }
}
