using Akka.Actor;
using Dynamo.Core.Membership;
using Dynamo.Core.Requests;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Protocol;

namespace Dynamo.Actors.Coordinator;

/// <summary>
/// Forwards a put to a node that can assign its dot, or sooner than this one. The reply returns through this node, since nodes do not dial
/// clients. A node that rejects the put has stored nothing, so the next replica is tried. Conditional puts of a key
/// must meet in one store: all nodes try the replicas in the same order, and none passes over a node that is only busy.
/// </summary>
internal static class Relay
{
    // Lets a reply arrive that the other coordinator sends at the deadline.
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(1);

    /// <remarks>Reads <paramref name="context"/> only before its first await.</remarks>
    public static async Task<ClientReply> StartAsync(RequestContext context, ClientCall call, NodeId first, ReplicaSet replicas)
    {
        var (put, view, scheduler) = (call.Request, context.View, context.System.Scheduler);
        var isConditional = put is PutRequest { Terms.Condition: not PutCondition.None };
        var coordinators = replicas.Choose(view)
            .Select(participant => participant.Node).Except([first])
            .OrderBy(node => !isConditional && node == view.Self).Prepend(first)
            .Select(node => node == view.Self ? context.Asks.Owner : context.Replicas.ActorOf(node, NodePaths.Coordinator))
            .OfType<IActorRef>().ToArray();
        // Coordinators detect duplicate deliveries by request number, so each relayed attempt needs its own.
        var id = ReplyAddresses.Of(context.System).NextCounterStart();
        ClientReply reply = context.Replies.FailureOf(put.Id, new Outcome.NoReplica());
        foreach (var coordinator in coordinators)
        {
            var timeout = call.Deadline + Grace - scheduler.MonotonicClock;
            if (reply.Refusal() is null || timeout <= TimeSpan.Zero) break;
            var batch = new ClientBatch([put with { Id = ++id, IsForwarded = true }]);
            reply = (await coordinator.Ask<ClientReplies>(batch, timeout)).Replies.Single();
            if (isConditional && reply is RequestFailed { Kind: FailureKind.Overloaded }) break;
        }
        return reply with { Id = put.Id };
    }
}
