using Dynamo.Tests.Checker;
using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests.Scenarios;

/// <summary>Real actors of whole clusters under virtual time and a seed, with all kinds of faults.</summary>
[Trait("Level", "Soak")]
public sealed class FaultTests(ITestOutputHelper output) : Judging(output)
{
    [Fact]
    public void After_faults_nothing_acknowledged_is_lost_and_replicas_agree() =>
        AssertReached("usual", run => run.LoadedTrees > 0);

    [Fact]
    public void Writes_survive_the_loss_of_one_disk_after_another() =>
        AssertReached("losses", run => run.SuccessiveLosses > 0);

    [Fact]
    public void With_resent_puts_nothing_acknowledged_is_lost_and_fewer_fail()
    {
        Judged("resends-puts");
        // Mostly blind puts: a get before the put would steer the client away from the paused node.
        var pauses = new Scenario { Focus = Step.LastWrite, Faults = [Fault.Pause] };
        var failed = Enumerable.Range(1, 4).Sum(seed => Simulation.Run(seed, pauses with { ResendsPuts = true }).FailedPuts);
        var failedOtherwise = Enumerable.Range(1, 4).Sum(seed => Simulation.Run(seed, pauses).FailedPuts);
        Output.WriteLine($"{failed} writes failed, {failedOtherwise} without resending");
        Assert.True(failed < failedOtherwise, $"{failed} writes failed, {failedOtherwise} without resending");
    }
}
