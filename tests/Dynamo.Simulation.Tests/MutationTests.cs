using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests;

/// <summary>Rules broken on purpose: a run must catch each of them. Three more need a course of events of their own: <see cref="RuleTests"/>.</summary>
public sealed class MutationTests(ITestOutputHelper output)
{
    private const int MaxSeeds = 60;

    /// <param name="seed">Has caught it. When it no longer does, since the code has changed, others are tried.</param>
    [Theory]
    [InlineData("everything+AckBeforeCommit", 1)]
    [InlineData("everything+MergeOverwrites", 1)]
    [InlineData("everything+ReplacesUnseen", 1)]
    [InlineData("usual+ReusesStoreId", 27)]
    [InlineData("reaps+AllAgreeToReap", 2)]
    [InlineData("everything+HintsNotStored", 3)]
    [InlineData("everything+PutsNotStored", 4)]
    [InlineData("strict+ReadsOfOthersEmpty", 1)]
    [InlineData("everything+BothPlansWin", 17)]
    [InlineData("everything+TablesDiffer", 1)]
    [InlineData("everything+TreesAgree", 3)]
    [InlineData("everything+ValuesDoNotExpire", 2)]
    [InlineData("everything+ConditionsIgnored", 1)]
    [InlineData("everything+ResentUpdatesAreNew", 1)]
    public void A_broken_rule_is_caught(string broken, int seed)
    {
        var caught = Enumerable.Range(1, MaxSeeds).Prepend(seed).Select(s => Simulation.Run(s, Scenario.Named(broken))).FirstOrDefault(r => r.Faults.Count > 0);
        output.WriteLine(caught is null ? $"{broken}: not caught" : $"{broken}: caught by seed {caught.Seed}: {caught.Faults[0]}");
        Assert.NotNull(caught);
    }
}
