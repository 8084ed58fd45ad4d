using Akka.Actor;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// Splits client batches by partition among a node's coordinators, which reply to the client directly. A key always
/// reaches the same coordinator: the detection of duplicate writes relies on that.
/// </summary>
internal sealed class CoordinatorRouter(IActorRef[] coordinators, int partitions) : UntypedActor
{
    public static Props Props(IActorRef[] coordinators, int partitions) =>
        Akka.Actor.Props.Create(() => new CoordinatorRouter(coordinators, partitions));

    protected override void OnReceive(object message)
    {
        if (message is not ClientBatch batch)
        {
            Unhandled(message);
            return;
        }
        foreach (var requests in batch.Requests.GroupBy(r => r.Key.Token.PartitionOf(partitions) % coordinators.Length))
            coordinators[requests.Key].Forward(new ClientBatch([.. requests]));
    }
}
