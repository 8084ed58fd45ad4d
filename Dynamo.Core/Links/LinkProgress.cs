using System.Collections.Immutable;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Links;

/// <summary>Every write that one data centre acknowledged before this time is in another.</summary>
/// <param name="At">On a node's monotonic clock. Only this value decides anything.</param>
/// <param name="WallMs">The same time for people, by the first data centre's clocks.</param>
internal readonly record struct RecoveryPoint(TimeSpan At, long WallMs)
{
    /// <summary>A point that is passed back and forth must not creep forward with the drift of the clocks.</summary>
    public static RecoveryPoint? Later(RecoveryPoint? known, RecoveryPoint? heard, ClockShift shift) =>
        heard is not { } point || point.WallMs == known?.WallMs || point.At + shift.Min <= known?.At
            ? known : point with { At = point.At + shift.Min };
}

/// <summary>The bounds of the offset from a peer's monotonic clock to this node's, from one round trip.</summary>
internal readonly record struct ClockShift(TimeSpan Min, TimeSpan Max)
{
    public static ClockShift Of(TimeSpan sentAt, TimeSpan peerNow, TimeSpan receivedAt) =>
        new(sentAt - peerNow, receivedAt - peerNow);
}

/// <summary>Tree comparisons have shown that the peer has all writes of some partitions from before a time.</summary>
internal readonly record struct Proof(TimeSpan Start, PartitionSet Partitions);

/// <summary>A <see cref="Gathering"/> that every member has reported to. Any member may base a proof on it.</summary>
internal readonly record struct FinishedGathering(TimeSpan Start, uint Layout);

/// <summary>One node's state of one link. Times are on the node's monotonic clock.</summary>
/// <param name="Generation">See <see cref="Membership.LinkState.GenerationOf"/>.</param>
internal sealed record LinkProgress(string Peer, ulong Generation)
{
    /// <summary>Why the node cannot send; empty: it can.</summary>
    public string Failure { get; init; } = "";

    /// <summary>The journal has every write that the node acknowledged from this time on; null: it has not begun.</summary>
    public TimeSpan? JournalFrom { get; init; }

    /// <summary>The peer has the journal's writes up to this time.</summary>
    public TimeSpan? ShippedTo { get; init; }

    public Proof? Proof { get; init; }

    /// <summary>The <see cref="RecoveryTracker.Pending"/> proofs of all members. Only reports to members have them.</summary>
    public ImmutableArray<TimeSpan?> ProvenAt { get; init; } = [];

    /// <summary>The latest of any member. Only reports to members have it.</summary>
    public FinishedGathering? Gathered { get; init; }

    /// <summary>The recovery point waits for a proof that starts after this time.</summary>
    public TimeSpan? NeedsProofAfter { get; init; }

    /// <summary>Of this data centre in the peer.</summary>
    public RecoveryPoint? Sent { get; init; }

    /// <summary>Of the peer in this data centre.</summary>
    public RecoveryPoint? Received { get; init; }

    /// <summary>
    /// The wall time of <see cref="Received"/> before the node restarted or a scope changed, or 0. The peer may be lost by now.
    /// </summary>
    public long SavedReceivedMs { get; init; }

    /// <summary>The same of <see cref="Sent"/>. Only a site report has this and the next three members.</summary>
    public long SavedSentMs { get; init; }

    public LinkPhase? Phase { get; init; }

    /// <inheritdoc cref="SiteFacts.IsHeld"/>
    public bool IsPeerHeld { get; init; }

    /// <summary>What a recovery point of either direction waits for; empty: nothing in particular.</summary>
    public string Obstacle { get; init; } = "";

    /// <summary>Bytes of the journal that the peer has not confirmed.</summary>
    public long BacklogBytes { get; init; }

    /// <summary>Compressed bytes of the node's requests and of their responses.</summary>
    public long WireBytes { get; init; }
}
