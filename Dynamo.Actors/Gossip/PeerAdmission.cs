using Akka.Actor;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>Decides whose gossip this node handles, and tells the other peers why not (docs/decisions/admission.md).</summary>
internal sealed class PeerAdmission(
    IGossipNode node, Admission admission, LevelVotes levels, NameChecks names, Refusals refusals, MismatchWatch mismatches,
    OwnStore store, OwnLifecycle life)
{
    /// <returns>Null: the actor is in this process, as in tests.</returns>
    public static NodeAddress? AddressOf(IActorRef sender) =>
        sender.Path.Address is { Host: { } host, Port: { } port } ? new NodeAddress(host, port) : null;

    /// <returns>False: the message is refused, or has been dealt with.</returns>
    public bool LetIn(IGossip gossip, IActorRef sender)
    {
        var at = AddressOf(sender);
        if (!IsAdmitted(gossip, gossip.From, at, sender) || IsTooOld(gossip, at, sender)) return false;
        if (at is { } address)
        {
            if (!names.IsOwnerOfName(gossip, gossip.From, address, sender)) return false;
            if (gossip is Pong pong) names.OnPong(pong, address);
            mismatches.Admitted(gossip, address);
        }
        if (gossip is NameConflict conflict) refusals.InConflict(conflict.Name, conflict.Kept, conflict.Refused, node.NowMs);
        refusals.Accepted(gossip.From.Node, at, isAnswer: gossip is GossipAck or GossipMarks or GossipDelta);
        return true;
    }

    /// <summary>Notes that a peer refuses this node.</summary>
    public void RefusedBy(GossipRefused refused, IActorRef sender)
    {
        refusals.RefusedBy(refused, node.Self.Id, node.NowMs);
        mismatches.RefusedBy(refused, sender);
    }

    private bool IsAdmitted(IGossip gossip, Origin from, NodeAddress? at, IActorRef sender)
    {
        var refusal = admission.WhyNot(from, isAnswer: gossip is GossipMarks or GossipDelta, node.State);
        if (refusal is null && at is { } address && !HostReach.IsMutual(node.Self.Address.Host, address.Host)) refusal = Refusal.OutOfReach;
        if (gossip is GossipSyn syn && refusal is (null or Refusal.OtherSettings))
        {
            if (!Agrees(syn, from, at, sender)) return false;
            refusal = admission.WhyNot(from, isAnswer: false, node.State);
        }
        if (refusal is not { } kind) return true;
        if (kind == Refusal.Gone && gossip is GossipSyn ofGone)
        {
            // The peer may be a member in the history that the operator wants, and would end if it were told to.
            if (store.IsForeign(ofGone)) return true;
            if (store.IsOutvoted) return false;
        }
        NodeMetrics.GossipRefused.Add(kind);
        if (at is { } peer) mismatches.Refused(from.Node, peer, kind);
        if (gossip is GossipSyn) Refuse(kind, from, at, refusals.ReasonOf(kind, from, at, node.Self, node.State), sender);
        return false;
    }

    private bool Agrees(GossipSyn syn, Origin from, NodeAddress? at, IActorRef sender)
    {
        var differences = admission.Compare(from, syn.Settings);
        var refused = differences.Where(d => d.IsRefused).ToArray();
        if (refused.Length > 0)
        {
            NodeMetrics.GossipRefused.Add(Refusal.OtherSettings);
            if (at is { } peer) mismatches.Refused(from.Node, peer, Refusal.OtherSettings);
            Refuse(Refusal.OtherSettings, from, at, Agreement.InWords(refused, node.Self.Id, from.Node), sender);
            return false;
        }
        refusals.Differs(from.Node, Agreement.InWords(differences, node.Self.Id, from.Node), node.NowMs);
        return true;
    }

    private void Refuse(Refusal kind, Origin from, NodeAddress? at, string reason, IActorRef sender)
    {
        refusals.Refused(kind, from, at, reason, node.NowMs);
        sender.Tell(new GossipRefused(node.Self.Id, kind, reason));
    }

    private bool IsTooOld(IGossip gossip, NodeAddress? at, IActorRef sender)
    {
        var from = gossip.From;
        if (!levels.IsTooOld(from, node.State)) return false;
        NodeMetrics.GossipRefused.Add(Refusal.OtherProtocol);
        if (gossip is not (GossipSyn or GossipAck or GossipMarks)) return true;
        if (levels.MustYield(from, node.State))
        {
            life.On(
                new LifeEvent.Yielded(),
                $"node {from.Node} runs an earlier release, and this one needs feature level "
                + $"{NodeProtocol.OldestMixed.Release()} beside it: first let the level rise on 0.14.0, with all members up "
                + "and dynamo.cluster.hold-feature-level off, or stop all nodes and upgrade them together");
            return true;
        }
        var reason = $"cluster '{from.Cluster}' has been upgraded, and node {from.Node} supports only feature level "
            + $"{((FeatureLevel)from.Protocol).Release()}: upgrade it, and leave dynamo.cluster.hold-feature-level off";
        refusals.Refused(Refusal.OtherProtocol, from, at, reason, node.NowMs);
        // Only this kind makes the peer stop serving and exit with the reason. Its store is left intact.
        sender.Tell(new GossipRefused(node.Self.Id, Refusal.Gone, reason));
        return true;
    }
}
