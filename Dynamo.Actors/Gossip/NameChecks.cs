using Akka.Actor;
using Dynamo.Core.Gossip;
using Dynamo.Core.Identity;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>Keeps two live nodes from sharing a name, by carrying out the effects of <see cref="NameGuard"/>.</summary>
internal sealed class NameChecks(IGossipNode node, OwnLifecycle life, Refusals refusals, IActorContext context)
{
    private readonly NameGuard _names = new(life.State.TimeoutMs, ReplyAddresses.Of(context.System).NextCounterStart());
    private readonly List<NameEffect> _effects = [];

    /// <param name="past">This node's entry in its store. With another address, the store may be a live node's copy.</param>
    public void Start(Member? past)
    {
        if (past is not { IsGone: false } || Judge(past, node.Self.Address) != NameVerdict.Hold) life.On(new LifeEvent.NameIsFree());
    }

    public void Tick()
    {
        _names.Tick(node.NowMs, _effects);
        Settle();
    }

    public void OnPong(Pong pong, NodeAddress at)
    {
        _names.Answered(pong.From.Node, at, pong.Number, node.NowMs, _effects);
        Settle();
    }

    /// <summary>A peer says that another live node has this node's name.</summary>
    public void OnRefused(NameHolder holder)
    {
        if (holder.Outranks(node.Self, life.State.Claim)) Yield(holder.Address);
        // The loser may not have heard of this node.
        else if (holder.Address != node.Self.Address) GossiperAt(holder.Address).Tell(NameRefusal(node.Self.Id, OwnClaim()));
    }

    /// <summary>
    /// A peer's difference without an entry of this node that may be another one's: an entry that wins over its own, at an address where a second node may run.
    /// It is adopted as soon as nobody answers there.
    /// </summary>
    public ClusterState WithoutNamesake(ClusterState difference)
    {
        var self = node.Self;
        if (!difference.Members.TryGetValue(self.Id, out var said) || said.IsGone || said.Address == self.Address || Member.Later(self, said).Address == self.Address)
            return difference;
        var verdict = Judge(said, self.Address);
        return verdict == NameVerdict.Accept ? difference : difference with { Members = difference.Members.Remove(self.Id) };
    }

    public bool IsOwnerOfName(IGossip gossip, Origin from, NodeAddress at, IActorRef sender)
    {
        if (from.Node == node.Self.Id)
        {
            if (at == node.Self.Address) return true;
            HearNamesake(gossip, at, sender);
            return false;
        }
        if (!node.State.Members.TryGetValue(from.Node, out var holder) || holder.IsGone) return true;
        var verdict = Judge(holder, at);
        if (verdict == NameVerdict.Refuse && gossip is GossipSyn) RefuseName(from, at, new NameHolder(holder.Address, holder.Incarnation, NameClaim.Member), sender);
        return verdict == NameVerdict.Accept;
    }

    // Another live node has this one's name.
    private void HearNamesake(IGossip gossip, NodeAddress at, IActorRef sender)
    {
        var self = node.Self;
        switch (gossip)
        {
            case Ping ping: sender.Tell(new Pong(node.Origin, ping.Number)); break;
            case Pong pong: OnPong(pong, at); break;
            case GossipSyn or GossipMarks or GossipAck:
                if (refusals.InConflict(self.Id, self.Address, at, node.NowMs)) Spread(self.Id, self.Address, at);
                RefuseName(gossip.From, at, OwnClaim(), sender);
                break;
        }
    }

    private NameHolder OwnClaim() => new(node.Self.Address, node.Self.Incarnation, life.State.Claim);

    private void RefuseName(Origin from, NodeAddress at, NameHolder holder, IActorRef sender)
    {
        var refusal = NameRefusal(from.Node, holder);
        refusals.Refused(Refusal.NameTaken, from, at, refusal.Reason, node.NowMs);
        sender.Tell(refusal);
    }

    private GossipRefused NameRefusal(NodeId name, NameHolder holder) =>
        new(node.Self.Id, Refusal.NameTaken, $"a live node at {holder.Address} has the name {name} (dynamo.node.name)", holder);

    private void Settle()
    {
        while (_effects.Count > 0)
        {
            var effect = _effects[0];
            _effects.RemoveAt(0);
            Run(effect);
        }
    }

    private void Run(NameEffect effect)
    {
        switch (effect)
        {
            case NameEffect.PingHolder(var holder, var number): PingHolder(holder, number); break;
            case NameEffect.NameIsFree(var former, _) when former.Id == node.Self.Id:
                life.On(new LifeEvent.NameIsFree());
                node.Change(node.State.With(former));
                break;
            case NameEffect.NameIsFree(_, var newcomer): context.Self.Tell(new Introduce(newcomer)); break;
            case NameEffect.NameIsTaken(var holder, _) when holder.Id == node.Self.Id: Yield(holder.Address); break;
            case NameEffect.NameIsTaken(var holder, var newcomer):
                refusals.InConflict(holder.Id, holder.Address, newcomer, node.NowMs);
                Spread(holder.Id, holder.Address, newcomer);
                GossiperAt(newcomer).Tell(NameRefusal(holder.Id, new NameHolder(holder.Address, holder.Incarnation, NameClaim.Member)));
                break;
        }
    }

    // A pong shows no cluster id. The directory does, and arrives first, so the pong of another cluster's node is ignored.
    private void PingHolder(NodeAddress holder, long number)
    {
        var gossiper = GossiperAt(holder);
        if (ClusterId.Of(node.State) is not null) gossiper.Tell(DirectoryRequest.Whole);
        gossiper.Tell(new Ping(node.Origin, number));
    }

    private void Spread(NodeId name, NodeAddress kept, NodeAddress refused)
    {
        foreach (var member in node.State.Present)
            if (member.Id != node.Self.Id) GossiperAt(member.Address).Tell(new NameConflict(node.Origin, name, kept, refused));
    }

    private void Yield(NodeAddress other) => life.On(
        new LifeEvent.NameIsTaken(),
        $"node {node.Self.Id} ended: a live node at {other} has its name in cluster {node.Origin.Cluster} (dynamo.node.name). Give this one another name or stop the other, "
        + "which may also belong to another cluster of that name. Start this one empty only if its data folder is a copy of the other's");

    private NameVerdict Judge(Member holder, NodeAddress claimant)
    {
        var verdict = _names.Judge(holder, claimant, node.NowMs, _effects);
        Settle();
        return verdict;
    }

    private IActorRef GossiperAt(NodeAddress address) => NodePaths.GossiperAt(context.System, address);
}
