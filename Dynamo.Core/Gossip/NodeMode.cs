using Dynamo.Core.Membership;

namespace Dynamo.Core.Gossip;

/// <summary>The steps of a stop, in their order. A node never goes back to an earlier one.</summary>
internal enum StopStage
{
    None,

    /// <summary>The node serves as before, while load balancers learn that it is not ready.</summary>
    Delayed,

    /// <summary>The node is drained for the rest of its life.</summary>
    Draining,

    /// <summary>
    /// The node stores only what anti-entropy brings, so that its peers can get all its records. No read quorum counts it.
    /// </summary>
    HandingOff,
}

internal enum ModeEvent
{
    DrainOn,
    DrainOff,
    StopDelayed,
    StopBegan,
    HandOffBegan,
    RenewalBegan,
    RenewalEnded,
    Failed,
}

/// <summary>
/// Whether a node is drained, stops, sets an old store aside or has failed. Its operator and its own process decide the
/// mode, whereas its peers decide its <see cref="Lifecycle"/>.
/// </summary>
internal sealed record NodeMode
{
    public static readonly NodeMode Serving = new();

    /// <summary>The node has stopped its other actors, and sets the records of an old store aside.</summary>
    public bool RenewsStore { get; private init; }

    public bool HasFailed { get; private init; }

    /// <summary>The node coordinates no new requests, and takes no hints.</summary>
    public bool IsDrained => IsDrainedByOperator || IsStopping;

    /// <summary>What the status says. Readiness and every release's 'can-stop' count a drained node as absent.</summary>
    public bool SeemsDrained => IsDrainedByOperator || WillStop;

    public bool WillStop => Stage >= StopStage.Delayed;

    public bool IsStopping => Stage >= StopStage.Draining;

    public bool IsHandingOff => Stage == StopStage.HandingOff;

    private bool IsDrainedByOperator { get; init; }

    private StopStage Stage { get; init; }

    /// <summary>
    /// Ends the stop of a former life, whose notice and mark would keep peers from relaying puts to this one. An empty store
    /// can reach the incarnation in which its predecessor stopped, so the mark may name this very incarnation.
    /// </summary>
    public (Member Self, ClusterState State) EndFormerStop(Member self, ClusterState state)
    {
        if (!IsStopping) state = StopNotices.Withdraw(state, self.Id);
        if (IsHandingOff || !StopNotices.HasStopped(state, self.Id)) return (self, state);
        var successor = OwnMember.Refute(self, self.Incarnation);
        return (successor, state.With(successor));
    }

    public NodeMode Next(ModeEvent happened) => happened switch
    {
        ModeEvent.DrainOn => this with { IsDrainedByOperator = true },
        ModeEvent.DrainOff => this with { IsDrainedByOperator = false },
        ModeEvent.StopDelayed => AtLeast(StopStage.Delayed),
        ModeEvent.StopBegan => AtLeast(StopStage.Draining),
        ModeEvent.HandOffBegan => AtLeast(StopStage.HandingOff),
        ModeEvent.RenewalBegan => this with { RenewsStore = true },
        ModeEvent.RenewalEnded => this with { RenewsStore = false },
        ModeEvent.Failed => this with { HasFailed = true },
        _ => throw new ArgumentOutOfRangeException(nameof(happened)),
    };

    private NodeMode AtLeast(StopStage stage) => stage > Stage ? this with { Stage = stage } : this;
}
