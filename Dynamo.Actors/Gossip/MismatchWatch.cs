using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Membership;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>Acts on <see cref="Mismatches"/>: fences those peers, and takes a rejected node out of service.</summary>
/// <param name="openRound">Sends a syn, to which the peer responds with its current verdict.</param>
internal sealed class MismatchWatch(
    IGossipNode node, OwnLifecycle life, WarningBoard warnings,
    Action<NodeAddress> openRound, IActorContext context)
{
    private readonly Mismatches _mismatches = new();
    private readonly AdmittedPeers _admitted = AdmittedPeers.Of(context.System);
    private (int Rejecters, bool AreMajority) _reported;

    private ImmutableArray<NodeId> Ring => [.. node.State.Ring.Serving.Nodes.Where(owner => !node.State.IsGone(owner))];

    private IEnumerable<NodeAddress> Peers => node.State.Present.Where(m => m.Id != node.Self.Id).Select(m => m.Address);

    public bool IsOfOtherCluster(NodeAddress address) => _mismatches.IsOfOtherCluster(address);

    public void Refused(NodeId peer, NodeAddress address, Refusal kind)
    {
        if (_mismatches.Note(peer, address, kind, isRejecter: false, node.NowMs)) Publish();
    }

    public void RefusedBy(GossipRefused refused, IActorRef sender)
    {
        if (sender.Path.Address is { Host: { } host, Port: { } port }
            && _mismatches.Note(refused.From, new(host, port), refused.Kind, isRejecter: true, node.NowMs)) Publish();
    }

    public void Admitted(IGossip gossip, NodeAddress address)
    {
        var hasEnded = _mismatches.Admit(address, comparedSettings: gossip is GossipSyn or GossipAck or GossipMarks);
        if (_mismatches.Disown(gossip.From.Node) || hasEnded) Publish();
        if (!_mismatches.Contains(address)) _admitted.Add(address);
    }

    /// <summary>The node at the address waits for a cluster, so it belongs to no other, and must find itself in this one.</summary>
    public void Waits(NodeAddress address)
    {
        if (_mismatches.Admit(address, comparedSettings: true)) Publish();
    }

    public void RoundBegan()
    {
        if (_mismatches.IsEmpty) return;
        _mismatches.Expire(node.NowMs);
        foreach (var peer in Peers.Where(_mismatches.Contains)) openRound(peer);
        Publish();
    }

    public void Publish()
    {
        _admitted.Remove(_mismatches.Addresses);
        context.Parent.Tell(new MismatchedPeers(_mismatches.Addresses));
        var (before, ring) = (_reported, Ring);
        _reported = (_mismatches.Rejecters(ring, node.State).Length, _mismatches.IsRejectedByMost(ring, node.State));
        if (_reported == before) return;
        // Random rounds would take long to reach the majority of a large ring.
        if (before.Rejecters == 0)
            foreach (var peer in Peers) openRound(peer);
        life.On(new LifeEvent.Rejections(_reported.AreMajority));
        var text = $"{Mismatches.Warning}: node {node.Self.Id} serves no requests until its configuration matches";
        if (!_reported.AreMajority) warnings.Clear("rejected");
        else if (warnings.Raise("rejected", text, long.MaxValue, NodeConditions.IsRejected)) context.GetLogger().Error("{0}", text);
    }
}
