using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;
using Dynamo.Core.Gossip;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>Feeds this node's <see cref="Lifecycle"/>: detects pauses, chooses members to ask, and reports the end.</summary>
internal sealed class OwnLifecycle
{
    private const int MaxAsked = 10;
    private readonly IGossipNode _node;
    private readonly Random _random;
    private readonly IActorContext _context;
    private long _asleepMs;

    public OwnLifecycle(IGossipNode node, bool wasMember, long timeoutMs, Random random, IActorContext context)
    {
        (_node, _random, _context) = (node, random, context);
        _asleepMs = AsleepMs;
        State = new Lifecycle(Phase.CheckingName, Choose(wasMember ? Others : []), timeoutMs);
    }

    public Lifecycle State { get; private set; }

    public bool IsServing => State.Phase == Phase.Serving;

    /// <summary>A node that is rejected or has left serves nothing, but admin commands must be able to find that out.</summary>
    /// <remarks>A directory without other members would leave a client with no node to turn to.</remarks>
    public bool ShowsDirectory =>
        IsServing || ((State.Phase == Phase.Rejected || _node.Self.Status == MemberStatus.Left) && !Others.IsEmpty);

    // By the wall clock, because the monotonic clock may stop while a machine is suspended.
    private long AsleepMs => _context.System.Scheduler.Now.ToUnixTimeMilliseconds() - _node.NowMs;

    private ImmutableArray<Member> Others =>
        _node.State.Ring.Serving.IsNone ? [] : [.. _node.State.Present.Where(member => member.Id != _node.Self.Id)];

    /// <param name="reason">For the operator, if the event ends the node.</param>
    public void On(LifeEvent e, string reason = "")
    {
        if (State.Phase == Phase.Ended) return;
        State = State.Next(e, _node.NowMs);
        if (State.Phase == Phase.Ended) _context.Parent.Tell(new Expelled(reason));
    }

    public void Hear(IGossip gossip)
    {
        if (gossip is GossipAck) On(new LifeEvent.Ack());
        else if (gossip is GossipMarks) On(new LifeEvent.Marks(gossip.From.Node));
        else if (gossip is GossipDelta delta) On(new LifeEvent.Delta(gossip.From.Node, IsLast: delta.Marks is null));
    }

    public void DetectPause()
    {
        var pauseMs = AsleepMs - _asleepMs;
        _asleepMs += pauseMs;
        if (pauseMs < Lifecycle.MinPause.TotalMilliseconds) return;
        var reachable = Others.RemoveAll(member => _node.IsUnreachable(member.Id));
        On(new LifeEvent.Paused(Choose(reachable.IsEmpty ? Others : reachable), !reachable.IsEmpty));
        if (IsServing) return;
        _context.GetLogger().Warning(
            "this node was paused for {0} ms, or its clock jumped: rejecting requests until a member responds", pauseMs);
    }

    public void Refused(string reason) =>
        On(new LifeEvent.Refused(IsServing ? Choose(Others) : [], _node.Self.Status == MemberStatus.Left), reason);

    /// <returns>True the first time: the member may have missed this node's request.</returns>
    public bool AskedBy(NodeId member)
    {
        var before = State.Askers.Count;
        On(new LifeEvent.AskedBy(member));
        return State.Askers.Count > before;
    }

    private ImmutableArray<Member> Choose(ImmutableArray<Member> members) => PeerChoice.Some(members, MaxAsked, _ => false, _random);
}
