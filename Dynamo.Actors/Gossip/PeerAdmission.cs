using Akka.Actor;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Disasters;
using Dynamo.Core.Gossip;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>Decides whose gossip this node handles, and tells the other peers why not (docs/decisions/membership.md).</summary>
internal sealed class PeerAdmission(
    IGossipNode node, Admission admission, LevelVotes levels, NameChecks names, Refusals refusals, MismatchWatch mismatches,
    ClusterSearch search, OwnLifecycle life, bool isLone)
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

    /// <summary>Notes a mismatch if a peer's directory has another cluster's id.</summary>
    public void NoteCluster(ClusterDirectory directory, IActorRef sender)
    {
        if (ClusterId.Of(node.State) is not { } own || ClusterId.Of(directory.State) is not { } theirs) return;
        if (own != theirs && AddressOf(sender) is { } peer) mismatches.Refused(directory.Node, peer, Refusal.OtherCluster);
    }

    // The id is compared before all that could end a node: its name, its level and its removal concern only its own cluster.
    private bool IsAdmitted(IGossip gossip, Origin from, NodeAddress? at, IActorRef sender)
    {
        var refusal = admission.WhyNot(from, isAnswer: gossip is GossipMarks or GossipDelta, node.State);
        if (refusal is not (Refusal.OtherCluster or Refusal.OtherSecret) && IsOfOtherId(gossip, at, sender)) return false;
        if (refusal is null && at is { } address && !HostReach.IsMutual(node.Self.Address.Host, address.Host)) refusal = Refusal.OutOfReach;
        if (gossip is GossipSyn syn && refusal is (null or Refusal.OtherSettings))
        {
            if (!Agrees(syn, from, at, sender)) return false;
            refusal = admission.WhyNot(from, isAnswer: false, node.State);
        }
        if (refusal is null && IsKeptOut(gossip, at, sender)) return false;
        if (refusal is null or Refusal.Gone && !HaveBothChosen(gossip, at)) return false;
        if (refusal is not { } kind) return true;

        NodeMetrics.GossipRefused.Add(kind);
        if (at is { } peer) mismatches.Refused(from.Node, peer, kind);
        if (gossip is GossipSyn) Refuse(kind, from, at, refusals.ReasonOf(kind, from, at, node.Self, node.State), sender);
        return false;
    }

    private bool IsOfOtherId(IGossip gossip, NodeAddress? at, IActorRef sender)
    {
        var theirs = gossip switch
        {
            GossipSyn syn => ClusterId.OfSyn(syn.Settings),
            GossipDelta delta => ClusterId.OfDifference(delta.Difference),
            _ => null,
        };
        // A heartbeat or a ping shows no id, so it counts as its address last did. The messages of a round settle it anew.
        if (theirs is null) return gossip is not (GossipSyn or GossipAck or GossipMarks) && at is { } known && mismatches.IsOfOtherCluster(known);
        if (search.Id is not { } own || own == theirs) return false;

        NodeMetrics.GossipRefused.Add(Refusal.OtherCluster);
        if (at is { } peer) mismatches.Refused(gossip.From.Node, peer, Refusal.OtherCluster);
        var reason = $"they are of different clusters named '{gossip.From.Cluster}': the id is {own} at {node.Self.Address}, and "
            + $"{theirs} at {at}. To move a node, start it empty, or with the file is-a-copy to bring its records";
        Refuse(Refusal.OtherCluster, gossip.From, at, reason, sender);
        return true;
    }

    private bool IsKeptOut(IGossip gossip, NodeAddress? at, IActorRef sender)
    {
        if (!isLone || SoleFounder.WhyClosed(node.Self.Id, gossip.From.Node, node.State) is not { } reason) return false;
        Refuse(Refusal.OtherSettings, gossip.From, at, reason, sender);
        return true;
    }

    // Until then the two exchange no state, and a waiting node does not pass for the member whose name it has.
    private bool HaveBothChosen(IGossip gossip, NodeAddress? at)
    {
        var isWaiting = gossip is GossipSyn opening && ClusterId.IsWaiting(opening.Settings);
        if (gossip is GossipSyn && at is { } caller) search.CalledBy(gossip.From.Node, caller, isWaiting);
        if (isWaiting && at is { } waiting) mismatches.Waits(waiting);
        return !isWaiting && search.Admits(at);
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
        if (!LevelVotes.IsTooOld(from, node.State)) return false;
        NodeMetrics.GossipRefused.Add(Refusal.OtherProtocol);
        if (gossip is not (GossipSyn or GossipAck or GossipMarks)) return true;
        if (levels.MustYield(from, node.State))
        {
            life.On(
                new LifeEvent.Yielded(),
                $"node {from.Node} runs an earlier release, and this one needs feature level "
                + $"{NodeProtocol.OldestMixed.Release()} beside it: first let the level rise on 0.15.0, with all members up "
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
