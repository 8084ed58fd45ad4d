using Akka.Actor;
using Akka.Event;
using Dynamo.Actors.Membership;
using Dynamo.Actors.Settings;
using Dynamo.Core.Clocks;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Gossip;

/// <summary>Measures the wall clocks of peers in the answers to gossip (docs/decisions/replication.md), and tells operator and node.</summary>
/// <param name="root">Receives <see cref="ClockMeasured"/> when this node's own clock is found to have moved against the others'.</param>
internal sealed class Clocks(NodeId self, ClockSettings settings, IScheduler scheduler, IActorRef root, ILoggingAdapter log)
{
    // A round trip of a few milliseconds is measured no better than this.
    private const long WorthTellingMs = 5;
    private readonly PeerClocks _clocks = new(self, settings.MaxSkew);
    private readonly ClusterClock _cluster = new(self, settings.MaxSkew);
    private int? _members;
    private ClockMeasured _told = new(0, IsOff: false);

    public long NowMs => scheduler.Now.ToUnixTimeMilliseconds();

    /// <summary>What an answer says about this node's clock.</summary>
    public ClockReading Answer(GossipSyn syn) => new(syn.SentMs, NowMs);

    /// <summary>The estimate for the node's other actors; null before the first view.</summary>
    public ClusterTime? Time { get; private set; }

    private long MonotonicMs => (long)scheduler.MonotonicClock.TotalMilliseconds;

    /// <summary>The estimate has moved too far from <see cref="Time"/> to wait for the next round.</summary>
    public bool HasMoved() => Time is { } told && _cluster.Estimate(_members) is var time
        && Math.Max(Math.Abs(time.MinOffsetMs - told.MinOffsetMs), Math.Abs(time.MaxOffsetMs - told.MaxOffsetMs))
            > settings.MaxSkew.TotalMilliseconds;

    public void Heard(GossipSyn syn)
    {
        if (syn.SentMs > 0) _cluster.Announced(syn.From.Node, Math.Min(syn.SentMs, PeerClocks.LastMs) - MonotonicMs);
    }

    /// <returns>Members to ask at once, because the clocks known so far are tied.</returns>
    public IEnumerable<Member> Heard(NodeId peer, ClockReading answer, ClusterView view)
    {
        var (nowMs, ownOffsetMs) = (NowMs, MeasureOwn());
        Tell(_clocks.Measured(peer, answer.AskedMs, answer.AnsweredMs, nowMs));
        if (_clocks.AheadMs(answer.AskedMs, answer.AnsweredMs, nowMs) is not { } aheadMs) return [];
        _cluster.Measured(peer, ownOffsetMs + aheadMs);
        if (!_cluster.IsTied) return [];
        return view.State.Present.Where(m => view.IsHealthy(m.Id) && !_cluster.Knows(m.Id)).Take(2);
    }

    public void Use(ClusterView view)
    {
        Tell(_clocks.Keep(view.IsHealthy));
        _cluster.Keep(view.IsHealthy);
        _members = view.Ring.IsNone ? null
            : view.State.Present.Count() + view.Ring.Nodes.Count(view.State.IsUnmetOwner);
        MeasureOwn();
        Time = _cluster.Estimate(_members);
    }

    private long MeasureOwn()
    {
        var offsetMs = NowMs - MonotonicMs;
        _cluster.Measured(self, offsetMs);
        return offsetMs;
    }

    private void Tell(IReadOnlyList<ClockNews> news)
    {
        foreach (var (node, leadMs, isOff) in news)
        {
            var (whose, lead) = (node == self ? "this node's clock" : $"the clock of node {node}", Lead(leadMs));
            if (isOff)
                log.Warning(
                    "{0} is {1} the median of the nodes' clocks: more than {2} ms (dynamo.clock.max-skew) may cost writes of last-write-wins buckets",
                    whose, lead, settings.MaxSkew.TotalMilliseconds);
            else log.Info("{0} agrees with the others again: it is {1} their median", whose, lead);
        }
        var own = new ClockMeasured(_clocks.OwnLeadMs, _clocks.IsOwnOff);
        if (own.IsOff == _told.IsOff && Math.Abs(own.LeadMs - _told.LeadMs) < WorthTellingMs) return;
        _told = own;
        root.Tell(own, ActorRefs.NoSender);
    }

    private static string Lead(long ms) => $"{Math.Abs(ms)} ms {(ms < 0 ? "behind" : "ahead of")}";
}
