using Akka.Actor;
using Akka.TestKit;
using Dynamo.Actors.Coordinator;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Coordinator;

public sealed class PendingAsksTests : Akka.TestKit.Xunit2.TestKit
{
    private readonly PendingAsks _asks;
    private readonly Queue<string> _handled = [];
    private readonly TestProbe _asked;

    public PendingAsksTests()
        : base(SkippingClock.Stopped)
    {
        _asks = new PendingAsks(TestActor);
        _asked = CreateTestProbe();
    }

    [Fact]
    public void A_duplicate_answer_is_not_taken_for_that_of_the_next_question()
    {
        var first = Ask("one");
        first.Tell("1");
        ExpectHandled("one: 1");
        var second = Ask("two");
        first.Tell("1");
        second.Tell("2");
        ExpectHandled("two: 2");
    }

    [Fact]
    public void Questions_that_are_open_together_have_places_of_their_own()
    {
        var (first, second) = (Ask("one"), Ask("two"));
        second.Tell("2");
        first.Tell("1");
        ExpectHandled("two: 2");
        ExpectHandled("one: 1");
    }

    [Fact]
    public void A_late_answer_is_not_taken_for_that_of_the_next_question()
    {
        var late = Ask("one");
        ExpectNoMsg(TimeSpan.Zero);
        SkippingClock.SkipAndExpireAsks(Sys, Given.Long);
        ExpectHandled($"one: {nameof(AskTimeoutException)}");
        var next = Ask("two");
        late.Tell("1");
        next.Tell("2");
        ExpectHandled("two: 2");
    }

    [Fact]
    public void A_failure_comes_as_its_cause()
    {
        Ask("one").Tell(new Status.Failure(new InvalidOperationException("no")));
        ExpectHandled($"one: {nameof(InvalidOperationException)}");
    }

    [Fact]
    public void A_failure_reaches_the_handler_of_a_result_that_is_a_value_type()
    {
        _asks.Await("one", Task.FromException<int>(new IOException("full")), (result, failure) =>
            _handled.Enqueue($"{result}: {failure!.Message}"));
        ExpectHandled("0: full");
    }

    [Fact]
    public void A_restarted_system_has_other_reply_addresses()
    {
        using var before = ActorSystem.Create("same");
        using var after = ActorSystem.Create("same");
        Assert.NotEqual(ReplyAddresses.Of(before).NextPath(), ReplyAddresses.Of(after).NextPath());
    }

    private void ExpectHandled(string result)
    {
        _asks.Take(ExpectMsg<AskCompleted>(Given.Long));
        Assert.Equal(result, _handled.Dequeue());
    }

    /// <returns>The question's sender.</returns>
    private IActorRef Ask(string question)
    {
        _asks.Await(
            question, _asked.Ref.Ask<string>(question, Given.Long),
            (answer, failure) => _handled.Enqueue($"{question}: {answer ?? failure!.GetType().Name}"));
        _asked.ExpectMsg(question, Given.Long);
        return _asked.LastSender;
    }
}
