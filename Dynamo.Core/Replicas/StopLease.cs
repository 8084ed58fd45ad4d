using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Quorum;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Replicas;

/// <summary>One member's promise to let no node but <paramref name="Node"/> stop (docs/decisions/membership.md).</summary>
/// <param name="Attempt">Random, so that a caller releases only its own grants.</param>
/// <param name="Run">Identifies the node's process that is to stop; 0: the node did not respond.</param>
/// <param name="DurationMs">In a request, 0 releases the grant.</param>
/// <param name="AgeMs">The time since the grant, by the member's clock.</param>
internal sealed record StopLease(NodeId Node, long Attempt, long Run, long DurationMs, long AgeMs = 0)
{
    public static readonly TimeSpan MaxDuration = TimeSpan.FromHours(1);

    private const int MaxGrants = 256;

    /// <summary>A majority of both tables, so that leases from before and after a ring change share a member.</summary>
    public static QuorumGroup[] Quorum(ClusterState state) =>
    [
        .. new[] { state.Ring.Serving, state.Ring.To }
            .Select(ring => QuorumGroup.MajorityOf([.. ring.Nodes.Where(node => !state.IsGone(node))])),
    ];

    /// <summary>The grants that are left after some time.</summary>
    public static ImmutableArray<StopLease> Aged(ImmutableArray<StopLease> grants, long elapsedMs) =>
        [.. grants.Select(g => g with { AgeMs = g.AgeMs + Math.Max(0, elapsedMs) }).Where(g => g.AgeMs < g.DurationMs)];

    /// <summary>A member's grants after this request. Callers that ask for the same node do not compete.</summary>
    public ImmutableArray<StopLease> ApplyTo(ImmutableArray<StopLease> grants)
    {
        var others = grants.RemoveAll(IsSameAttempt);
        return DurationMs == 0 || others.Length >= MaxGrants || others.Any(grant => grant.Node != Node) ? others
            : others.Add(this with { DurationMs = Math.Min(DurationMs, (long)MaxDuration.TotalMilliseconds), AgeMs = 0 });
    }

    public bool IsSameAttempt(StopLease other) => (Node, Attempt) == (other.Node, other.Attempt);

    /// <summary>Whether the node has restarted since the grant. Read its run and uptime after reading the grant.</summary>
    public bool IsEndedBy(long run, long uptimeMs) => Run == 0 ? uptimeMs < AgeMs : run != Run;
}
