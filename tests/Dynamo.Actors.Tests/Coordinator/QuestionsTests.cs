using Akka.Actor;
using Akka.TestKit;
using Dynamo.Actors.Coordinator;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Actors.Tests.Coordinator;

public sealed class QuestionsTests : Akka.TestKit.Xunit2.TestKit
{
    private readonly Questions _questions;
    private readonly TestProbe _asked;

    public QuestionsTests()
    {
        _questions = new Questions(Sys, TestActor);
        _asked = CreateTestProbe();
    }

    [Fact]
    public void A_duplicate_answer_is_not_taken_for_that_of_the_next_question()
    {
        var first = Ask("one");
        first.Tell("1");
        ExpectMsg("one: 1", Given.Long);
        var second = Ask("two");
        first.Tell("1");
        second.Tell("2");
        ExpectMsg("two: 2", Given.Long);
    }

    [Fact]
    public void Questions_that_are_open_together_have_places_of_their_own()
    {
        var (first, second) = (Ask("one"), Ask("two"));
        second.Tell("2");
        first.Tell("1");
        ExpectMsg("two: 2", Given.Long);
        ExpectMsg("one: 1", Given.Long);
    }

    [Fact]
    public void A_late_answer_is_not_taken_for_that_of_the_next_question()
    {
        var late = Ask("one");
        _questions.TimePassed(Sys.Scheduler.MonotonicClock);
        ExpectNoMsg(TimeSpan.Zero);
        _questions.TimePassed(Sys.Scheduler.MonotonicClock + Given.Long);
        ExpectMsg($"one: {nameof(AskTimeoutException)}", Given.Long);
        var next = Ask("two");
        late.Tell("1");
        next.Tell("2");
        ExpectMsg("two: 2", Given.Long);
    }

    [Fact]
    public void A_failure_comes_as_its_cause()
    {
        Ask("one").Tell(new Status.Failure(new InvalidOperationException("no")));
        ExpectMsg($"one: {nameof(InvalidOperationException)}", Given.Long);
    }

    [Fact]
    public void A_restarted_system_has_other_reply_addresses()
    {
        using var before = ActorSystem.Create("same");
        using var after = ActorSystem.Create("same");
        Assert.NotEqual(ReplyAddresses.Of(before).NextPath(), ReplyAddresses.Of(after).NextPath());
    }

    /// <returns>The question's sender.</returns>
    private IActorRef Ask(string question)
    {
        _questions.Ask(_asked, question, Given.Long, (answer, failure) => $"{question}: {answer ?? failure!.GetType().Name}");
        _asked.ExpectMsg(question, Given.Long);
        return _asked.LastSender;
    }
}
