using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests;

/// <summary>
/// Seeds that once found a defect. A seed's run changes with the code, so they may say little by now: each defect has a test of its own too, where one could be written. Those of crossed connections are in <see cref="DeafNodeTests"/>.
/// </summary>
public sealed class RegressionTests(ITestOutputHelper output) : Judging(output)
{
    [Theory]
    [InlineData("changes-ring", 3, "a node ended itself on the word of a plan that had lost")]
    [InlineData("everything", 12052, "a node that had left stayed suspected for ever")]
    [InlineData("everything", 4000036, "a hidden copy of an increment undid its delete")]
    [InlineData("everything", 4000340, "the history lacked a ring change that no operator had made")]
    [InlineData("lasting", 6000924, "a node that restarted on a failing disk built no hash trees, and blocked a join")]
    [InlineData("operators", 8000112, "a copy that was refilled from another copy sent deleted keys")]
    [InlineData("operators", 9200248, "a copy that a merge had missed held its node, and sync did not say so")]
    [InlineData("linked", 9700297, "a node shared its hints before it had a ring, which crashed its link actor")]
    public void A_seed_that_found_a_defect_finds_none(string scenario, int seed, string found)
    {
        var run = Simulation.Run(seed, Scenario.Named(scenario));
        Output.WriteLine($"{found}: {run}");
        Assert.Empty(run.Faults);
    }
}
