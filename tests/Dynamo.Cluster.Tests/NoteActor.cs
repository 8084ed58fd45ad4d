using System.Text;
using Akka.Actor;
using Dynamo.Client;
using Dynamo.Client.Messages;

namespace Dynamo.Cluster.Tests;

internal sealed class NoteActor : ReceiveActor, IWithUnboundedStash
{
    public NoteActor(IActorRef dynamo, DynamoKey key) => Receive<string>(note =>
    {
        var caller = Sender;
        var value = Encoding.UTF8.GetBytes(note);
        dynamo.Tell(new DynamoProxy.Get(key));
        BecomeStacked(() =>
        {
            Receive<DynamoProxy.Got>(got => dynamo.Tell(new DynamoProxy.Put(key, value, got.Result.Context)));
            Receive<DynamoProxy.Stored>(_ => Finish(caller, new Status.Success(note)));
            Receive<Status.Failure>(failure => Finish(caller, failure));
            ReceiveAny(_ => Stash.Stash());
        });
    });

    public IStash Stash { get; set; } = null!;

    private void Finish(IActorRef caller, Status reply)
    {
        caller.Tell(reply);
        UnbecomeStacked();
        Stash.UnstashAll();
    }
}
