using Akka.Actor;
using Dynamo.Client.Messages;
using Dynamo.Core.Errors;
using Dynamo.Protocol;
using Dynamo.Tests.Support;

namespace Dynamo.Client.Tests;

/// <summary>The client as an actor in the user's own system.</summary>
public sealed class MessagesTests(Peers peers) : ClientTest(peers)
{
    [Fact]
    public async Task An_actor_gets_its_answers_and_failures_as_messages()
    {
        using var system = ActorSystem.Create("dynamo-client-of-an-actor", Given.Remoting);
        var dynamo = system.ActorOf(DynamoProxy.Props(OptionsOfContact()), "dynamo");
        var get = new DynamoProxy.Get("cart");
        var got = await dynamo.Ask<DynamoProxy.Got>(get, Given.Long);
        Assert.Same(get, got.Request);
        Assert.Equal(Contact.Name, System.Text.Encoding.UTF8.GetString(got.Result.Values.Single().Span));

        var empty = new DynamoProxy.Get("");
        dynamo.Tell(empty, TestActor);
        var failed = ExpectMsg<Status.Failure>(Given.Long);
        Assert.Same(empty, failed.State);
        Assert.IsType<DynamoBadRequestException>(failed.Cause);

        var all = new DynamoQuery("c17");
        // The client refuses a long bound itself, because it may not fit into a frame.
        foreach (var (query, field) in new[] { (all with { Limit = 1001 }, "limit"),
            (all with { To = new string('z', 1025) }, "sort") })
        {
            dynamo.Tell(new DynamoProxy.Query(query), TestActor);
            var refused = Assert.IsType<DynamoBadRequestException>(ExpectMsg<Status.Failure>(Given.Long).Cause);
            Assert.Equal((field, FailureCodes.BadRequest), (refused.Field, refused.Code));
        }
    }
}
