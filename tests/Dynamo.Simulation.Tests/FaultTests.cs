using Dynamo.Tests.Checker;
using Xunit.Abstractions;

namespace Dynamo.Simulation.Tests;

/// <summary>Real actors of whole clusters under virtual time and a seed, with all kinds of faults.</summary>
public sealed class FaultTests(ITestOutputHelper output) : Judging(output)
{
    [Fact]
    public void After_faults_nothing_acknowledged_is_lost_and_replicas_agree()
    {
        var runs = Judged(20, "usual");
        AssertReached(runs.Sum(r => r.LoadedTrees));
        Output.WriteLine($"{runs.Sum(r => r.LoadedTrees)} nodes found the hash trees that they had saved");
    }

    [Fact]
    public void With_two_primaries_per_request_each_get_shows_earlier_acknowledged_writes() => Judged(15, "strict");

    [Fact]
    public void With_resent_puts_nothing_acknowledged_is_lost_and_fewer_fail()
    {
        Judged(20, "resends-puts");
        // Mostly blind puts: a get before the put would steer the client away from the paused node.
        var pauses = new Scenario { Focus = Step.LastWrite, Faults = [Fault.Pause] };
        var failed = Enumerable.Range(1, 4).Sum(seed => Simulation.Run(seed, pauses with { ResendsPuts = true }).FailedPuts);
        var failedOtherwise = Enumerable.Range(1, 4).Sum(seed => Simulation.Run(seed, pauses).FailedPuts);
        Output.WriteLine($"{failed} writes failed, {failedOtherwise} without resending");
        Assert.True(failed < failedOtherwise, $"{failed} writes failed, {failedOtherwise} without resending");
    }

    [Fact]
    public void In_a_last_write_wins_bucket_replicas_agree_on_an_acknowledged_write() => Judged(10, "clock-bucket");

    [Fact]
    public void Puts_that_share_a_batch_keep_the_same_promises() => Judged(8, "bursts");

    [Fact]
    public void While_nodes_refill_every_promise_holds() => Judged(20, "refills");

    [Fact]
    public void While_faults_last_every_refusal_is_justified() => Judged(20, "lasting");

    [Theory]
    [InlineData("changes-n")]
    [InlineData("data-types")]
    [InlineData("drops")]
    [InlineData("exports")]
    [InlineData("locks")]
    [InlineData("restarts")]
    [InlineData("sessions")]
    [InlineData("sheds-load")]
    public void Every_promise_holds(string scenario) => Judged(3, scenario);
}
