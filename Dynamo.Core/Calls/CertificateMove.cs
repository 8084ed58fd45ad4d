using Dynamo.Core.Membership;

namespace Dynamo.Core.Calls;

internal enum MovePhase
{
    /// <summary>No connection is being replaced.</summary>
    None,

    /// <summary>A separate connection tries the new certificate, so that a wrong one does not cut off the client.</summary>
    Checking,

    /// <summary>New calls avoid the node, and those in flight end.</summary>
    Draining,

    /// <summary>The old connection is closed, and calls avoid the node until the new one is open.</summary>
    Dialling,
}

/// <summary>
/// Moves a client to its renewed certificate, one node at a time. Otherwise all nodes would cut it off at once when the
/// old certificate expires. A connection with calls in flight is never closed: its turn comes again later.
/// </summary>
internal sealed class CertificateMove
{
    public static readonly TimeSpan PhaseLimit = TimeSpan.FromSeconds(15);
    public static readonly TimeSpan RetryInterval = TimeSpan.FromSeconds(10);
    private readonly Dictionary<NodeAddress, TimeSpan> _failedAt = [];
    private TimeSpan _deadline;

    public MovePhase Phase { get; private set; }

    /// <summary>The node whose turn it is, or was last.</summary>
    public NodeAddress Node { get; private set; }

    /// <summary>Since when calls avoid the node. Null: they do not.</summary>
    public TimeSpan? AvoidedSince { get; private set; }

    /// <param name="outdated">The nodes whose connections have an old certificate.</param>
    /// <returns>True: the check of <see cref="Node"/> must start.</returns>
    public bool TryBegin(IEnumerable<NodeAddress> outdated, TimeSpan now)
    {
        if (Phase != MovePhase.None) return false;
        // Nodes that have not failed come first, so that a failing one cannot take every turn.
        foreach (var node in outdated.OrderBy(node => _failedAt.GetValueOrDefault(node, TimeSpan.MinValue)))
        {
            if (_failedAt.TryGetValue(node, out var failedAt) && now < failedAt + RetryInterval) continue;
            Node = node;
            Enter(MovePhase.Checking, now);
            return true;
        }
        return false;
    }

    /// <summary>The phase has reached its aim.</summary>
    public void Advance(TimeSpan now)
    {
        if (Phase == MovePhase.Dialling) _failedAt.Remove(Node);
        Enter(Phase is MovePhase.Checking or MovePhase.Draining ? Phase + 1 : MovePhase.None, now);
    }

    /// <summary>Ends the node's turn, which is repeated later.</summary>
    public void Fail(TimeSpan now)
    {
        _failedAt[Node] = now;
        Enter(MovePhase.None, now);
    }

    public void TimePassed(TimeSpan now)
    {
        if (Phase != MovePhase.None && now >= _deadline) Fail(now);
    }

    private void Enter(MovePhase phase, TimeSpan now)
    {
        Phase = phase;
        _deadline = now + PhaseLimit;
        if (phase == MovePhase.Draining) AvoidedSince = now;
        if (phase == MovePhase.None) AvoidedSince = null;
    }
}
