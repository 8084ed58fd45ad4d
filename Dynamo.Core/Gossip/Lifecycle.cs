using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Gossip;

internal enum Phase
{
    /// <summary>The store knows this node at another address, where the original may still run.</summary>
    CheckingName,

    /// <summary>Restarted, and asks members whether it still is one.</summary>
    Starting,

    Serving,

    /// <summary>After a pause, the mailbox holds stale messages. The first tick may overtake them.</summary>
    Waking,

    /// <summary>The second tick follows the stale messages.</summary>
    Flushing,

    /// <summary>Asks members whether it was removed during the pause.</summary>
    InDoubt,

    /// <summary>A peer says that this node is gone, perhaps by a plan that will lose to another.</summary>
    Refused,

    /// <summary>Most of the ring rejects this node's configuration.</summary>
    Rejected,

    Ended,
}

/// <summary>An input of <see cref="Lifecycle"/>.</summary>
internal abstract record LifeEvent
{
    public sealed record Tick : LifeEvent;

    public sealed record RoundBegan : LifeEvent;

    public sealed record NameIsFree : LifeEvent;

    public sealed record NameIsTaken : LifeEvent;

    /// <summary>The cluster runs a release beside which this node cannot.</summary>
    public sealed record Yielded : LifeEvent;

    /// <param name="WereReachable">False: all members were down before the pause, and are worth no long wait.</param>
    public sealed record Paused(ImmutableArray<Member> ToAsk, bool WereReachable) : LifeEvent;

    /// <summary>A serving peer has the same state as this node.</summary>
    public sealed record Ack : LifeEvent;

    /// <summary>A serving peer has another state. Its last delta will bring the current ring and bucket options.</summary>
    public sealed record Marks(NodeId Peer) : LifeEvent;

    /// <summary>Also sent outside rounds, by the failure detector of a peer that may not serve.</summary>
    public sealed record Delta(NodeId Peer, bool IsLast) : LifeEvent;

    /// <summary>A member has opened a round, and may be starting too.</summary>
    public sealed record AskedBy(NodeId Member) : LifeEvent;

    public sealed record Refused(ImmutableArray<Member> ToAsk, bool HasLeft) : LifeEvent;

    /// <summary>The set of ring members that reject this node has changed.</summary>
    public sealed record Rejections(bool AreMajority) : LifeEvent;
}

/// <summary>
/// Decides when a node serves (docs/decisions/membership.md). Writes that a removed node takes are lost, so a node that
/// may have been removed waits until a member admits it, all asked members are starting too, or none responds.
/// </summary>
/// <param name="Asked">The members that may confirm this node's membership.</param>
/// <param name="TimeoutMs">How long they have to respond, from the next tick.</param>
internal sealed record Lifecycle(Phase Phase, ImmutableArray<Member> Asked, long TimeoutMs)
{
    /// <summary>The shortest pause during which a node could be removed.</summary>
    public static readonly TimeSpan MinPause = TimeSpan.FromSeconds(3);

    // Peers need some seconds to reconnect after a pause, and a removed node to collect its refusals.
    private const int LongWait = 20;

    // If half as many members as were asked are in doubt too, this node's connections work, and the rest are probably dead.
    // A member that looked down before the pause was not asked, but counts.
    private const int SharedWait = 3;
    private const int RefusedRoundsToEnd = 5;
    private const int RoundsToBeAlone = 10;

    public NameClaim Claim => WasAdmitted ? NameClaim.Member : Rounds >= RoundsToBeAlone ? NameClaim.Alone : NameClaim.Begun;

    /// <summary>One member per tick: nodes that dial each other at the same moment lose a connection for a while.</summary>
    public Member? ToAsk => IsAsking && Turns > 0 && !Asked.IsEmpty ? Asked[(Turns - 1) % Asked.Length] : null;

    public ImmutableHashSet<NodeId> Askers { get; private init; } = [];

    private long? DeadlineMs { get; init; }
    private int Turns { get; init; }
    private int Rounds { get; init; }
    private ImmutableHashSet<int> RefusedRounds { get; init; } = [];
    private ImmutableHashSet<NodeId> OpenRounds { get; init; } = [];
    private bool WasAdmitted { get; init; }
    private bool IsAsking => Phase is Phase.Starting or Phase.InDoubt or Phase.Refused;

    public Lifecycle Next(LifeEvent e, long nowMs) => (Phase, e) switch
    {
        (Phase.Ended, _) => this,
        (_, LifeEvent.NameIsTaken or LifeEvent.Yielded or LifeEvent.Refused { HasLeft: true }) =>
            this with { Phase = Phase.Ended },
        (Phase.CheckingName, LifeEvent.NameIsFree) => Ask(Phase.Starting, Asked),
        (Phase.CheckingName, _) => this,
        (_, LifeEvent.RoundBegan) => this with { Rounds = Rounds + 1 },

        (_, LifeEvent.Rejections { AreMajority: true }) => this with { Phase = Phase.Rejected },
        (Phase.Rejected, LifeEvent.Rejections) => Ask(Phase.Starting, Asked),
        (Phase.Rejected, _) => this,
        // More rejections may be in flight.
        (Phase.Starting, LifeEvent.Rejections) => this with { DeadlineMs = null },

        (Phase.Starting, LifeEvent.Paused paused) => Ask(Phase.Starting, paused.ToAsk),
        (_, LifeEvent.Paused paused) => Ask(paused.WereReachable ? Phase.Waking : Phase.InDoubt, paused.ToAsk),
        (Phase.Waking, LifeEvent.Tick) => this with { Phase = Phase.Flushing, DeadlineMs = nowMs + (LongWait * TimeoutMs) },
        (Phase.Flushing, LifeEvent.Tick) => (this with { Phase = Phase.InDoubt }).Tick(nowMs),
        (Phase.Waking or Phase.Flushing, _) => this,

        (_, LifeEvent.Ack) => Admitted(Phase.Serving),
        (_, LifeEvent.Marks marks) => Admitted(Phase) with { OpenRounds = OpenRounds.Add(marks.Peer) },
        (_, LifeEvent.Delta { IsLast: true } delta) when OpenRounds.Contains(delta.Peer) => Admitted(Phase.Serving),
        (Phase.Serving, LifeEvent.Delta) => Admitted(Phase),
        (Phase.Serving, LifeEvent.Refused refused) => Ask(Phase.Refused, refused.ToAsk).Refuse(nowMs),
        (Phase.Serving, _) => this,

        (_, LifeEvent.Refused) => Refuse(nowMs),
        (_, LifeEvent.AskedBy asked) => this with { Askers = Askers.Add(asked.Member) },
        (_, LifeEvent.Tick) => Tick(nowMs),
        _ => this,
    };

    private Lifecycle Admitted(Phase phase) => this with { Phase = phase, WasAdmitted = true, RefusedRounds = [] };

    private Lifecycle Ask(Phase phase, ImmutableArray<Member> members) =>
        this with { Phase = members.IsEmpty ? Phase.Serving : phase, Asked = members, Askers = [], OpenRounds = [], DeadlineMs = null, Turns = 0 };

    private Lifecycle Tick(long nowMs) =>
        nowMs >= DeadlineMs || (Phase != Phase.Refused && Asked.All(member => Askers.Contains(member.Id)))
            ? this with { Phase = Phase.Serving }
            : this with { DeadlineMs = DeadlineAt(nowMs), Turns = Turns + 1 };

    private long DeadlineAt(long nowMs) => DeadlineMs is not { } deadline ? nowMs + TimeoutMs
        : Phase == Phase.InDoubt && Askers.Count >= Math.Max(1, Asked.Length / 2)
            ? Math.Min(deadline, nowMs + (SharedWait * TimeoutMs)) : deadline;

    private Lifecycle Refuse(long nowMs)
    {
        var rounds = RefusedRounds.Add(Rounds);
        var phase = rounds.Count >= RefusedRoundsToEnd ? Phase.Ended : Phase.Refused;
        return this with { Phase = phase, RefusedRounds = rounds, DeadlineMs = nowMs + (LongWait * TimeoutMs) };
    }
}
