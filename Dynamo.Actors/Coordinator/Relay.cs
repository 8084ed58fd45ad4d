using Akka.Actor;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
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
    public static Task<ClientReply> StartAsync(RequestContext context, ClientCall call, NodeId first, ReplicaSet replicas)
    {
        var view = context.View;
        var isConditional = call.Request is PutRequest { Terms.Condition: not PutCondition.None };
        var coordinators = replicas.Choose(view)
            .Select(participant => participant.Node).Except([first])
            .OrderBy(node => !isConditional && node == view.Self).Prepend(first)
            .Where(node => StopNotices.MayRespond(view, node))
            .Select(node => node == view.Self ? context.Asks.Owner : context.Replicas.ActorOf(node, NodePaths.Coordinator));
        return TryInTurnAsync(context, call, [.. coordinators.OfType<IActorRef>()], staysWithBusy: isConditional);
    }

    /// <summary>Forwards a request for a linearizable key. This node may be among the coordinators.</summary>
    /// <inheritdoc cref="StartAsync(RequestContext, ClientCall, NodeId, ReplicaSet)" path="/remarks"/>
    public static Task<ClientReply> StartAsync(RequestContext context, ClientCall call, IEnumerable<NodeId> nodes)
    {
        var coordinators = nodes.Where(node => StopNotices.MayRespond(context.View, node))
            .Select(node => context.Replicas.ActorOf(node, NodePaths.Coordinator));
        return TryInTurnAsync(context, call, [.. coordinators.OfType<IActorRef>()], staysWithBusy: true);
    }

    private static async Task<ClientReply> TryInTurnAsync(
        RequestContext context, ClientCall call, IActorRef[] coordinators, bool staysWithBusy)
    {
        var (request, scheduler) = (call.Request, context.System.Scheduler);
        // Coordinators detect duplicate deliveries by request number, so each relayed attempt needs its own.
        var id = ReplyAddresses.Of(context.System).NextCounterStart();
        ClientReply reply = context.Replies.FailureOf(request.Id, new Outcome.NoReplica());
        foreach (var coordinator in coordinators)
        {
            var timeout = call.Deadline + Grace - scheduler.MonotonicClock;
            if (reply.Refusal() is null || timeout <= TimeSpan.Zero) break;
            var forwarded = request with { Id = ++id, IsForwarded = true, Stale = StaleReads.Never };
            IWireMessage message = forwarded is AdoptRequest adopt ? adopt : new ClientBatch([forwarded]);
            reply = (await coordinator.Ask<ClientReplies>(message, timeout)).Replies.Single();
            if (staysWithBusy && reply is RequestFailed { Kind: FailureKind.Overloaded }) break;
        }
        return reply with { Id = request.Id };
    }
}
