using Akka.Actor;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// Forwards client batches to a node's coordinators, which reply to the client directly. A put goes to its key's
/// coordinator. The reads of a batch stay together, because each part of a batch causes messages of its own.
/// </summary>
internal sealed class CoordinatorRouter(IActorRef[] coordinators, CoordinatorRouting routing) : UntypedActor
{
    public static Props Props(IActorRef[] coordinators, CoordinatorRouting routing) =>
        Akka.Actor.Props.Create(() => new CoordinatorRouter(coordinators, routing));

    protected override void OnReceive(object message)
    {
        if (message is ClientBatch batch) Route(batch);
        else if (message is AdoptRequest adopt) Route(new ClientBatch([adopt]));
        else Unhandled(message);
    }

    private void Route(ClientBatch batch)
    {
        if (batch.Requests.IsEmpty) return;
        var forReads = routing.ForReads();
        var first = TargetOf(batch.Requests[0]);
        if (batch.Requests.All(request => TargetOf(request) == first))
        {
            Forward(first, batch);
            return;
        }
        // The frame counts until the coordinator of its largest value has taken that.
        var holder = batch.Frame is null ? first : TargetOf(batch.Requests.MaxBy(ValueBytes)!);
        foreach (var part in batch.Requests.GroupBy(TargetOf))
            Forward(part.Key, new ClientBatch([.. part]) { Frame = part.Key == holder ? batch.Frame : null });

        // A forwarded get needs a round, and so its key's turn.
        int TargetOf(ClientRequest request) =>
            request is WriteRequest or AdoptRequest or { IsForwarded: true } ? routing.ForPut(request.Key.Token) : forReads;
    }

    private static int ValueBytes(ClientRequest request) => request is PutRequest put ? put.Value.Length : 0;

    private void Forward(int coordinator, ClientBatch batch)
    {
        routing.Sent(coordinator, batch);
        coordinators[coordinator].Forward(batch);
    }
}
