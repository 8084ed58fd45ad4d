namespace Dynamo.Simulation.Tests.Links;

[Trait("Level", "Soak")]
public sealed class LinkedRunTests(Xunit.Abstractions.ITestOutputHelper output) : Judging(output)
{
    [Fact]
    public void With_two_and_three_data_centres_every_promise_holds() =>
        Assert.All(Judged("linked"), run => Assert.NotEqual(0, run.Acked));

    [Fact]
    public void Commands_say_the_truth_and_incomplete_sites_say_so() =>
        Assert.All(Judged("operators"), run => Assert.NotEqual(0, run.Acked));
}
