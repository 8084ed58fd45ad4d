using System.Collections.Immutable;
using Dynamo.Client.Admin;
using Dynamo.Client.Documents;

namespace Dynamo.Http.Documents;

/// <summary>The changes that the next commit carries out.</summary>
/// <param name="Unreached">Members that learn of the change later, by gossip; absent if there are none.</param>
internal sealed record StagedDocument(
    long Epoch, IReadOnlyList<ChangeDocument> Staged, IReadOnlyList<string>? Unreached = null);

internal sealed record ExplanationDocument(string Key, string Token, int Partition, int N, int R, bool Equal, IReadOnlyList<ReplicaDocument> Replicas, IReadOnlyList<string> Words)
{
    public static ExplanationDocument Of(Explanation explained) => new(
        explained.Key, explained.Token, explained.Partition, explained.N, explained.R, explained.AreReplicasEqual,
        [.. explained.Replicas.Select(ReplicaDocument.Of)], explained.Words);
}

/// <param name="Clock">The writes of the key that the node has seen.</param>
internal sealed record ReplicaDocument(
    string Node, bool Primary, bool Answers, bool BelievedDown, string? Clock, int? Siblings, int? Tombstones, IReadOnlyList<string>? HintsFor, string? LastRepair, long? LastRepairMs)
{
    public static ReplicaDocument Of(ReplicaExplanation replica) => new(
        replica.Node.Name, replica.IsPrimary, replica.Report is not null, replica.IsBelievedDown, replica.Report?.Clock,
        replica.Report?.Siblings.Count(s => !s.IsTombstone), replica.Report?.Siblings.Count(s => s.IsTombstone), replica.Report?.HintsFor.Select(n => n.Name).ToImmutableArray(),
        replica.Report?.LastRepair.ToString().ToLowerInvariant(), (long?)replica.Report?.LastRepairAge?.TotalMilliseconds);
}

internal sealed record CommitDocument(string Plan, long Epoch, int Moves);

/// <param name="Hints">Hints that the node still keeps for others.</param>
internal sealed record DrainDocument(string Node, bool Draining, int InFlight, long Hints, bool Done);

/// <param name="Address">host:port of a running node.</param>
internal sealed record JoinOrder(string? Address = null);

internal sealed record LeaveOrder(string? Node = null);

/// <param name="Address">host:port of the successor.</param>
internal sealed record ReplaceOrder(string? Node = null, string? Address = null);

/// <param name="Yes">Remove the node even if it is alive.</param>
internal sealed record ForceRemoveOrder(string? Node = null, bool Yes = false);

/// <param name="Plan">The id that the plan showed; absent: whatever the plan is now.</param>
/// <param name="Yes">Commit even if writes may be lost, or the remaining nodes cannot meet a quorum.</param>
internal sealed record CommitOrder(string? Plan = null, bool Yes = false);

/// <param name="Node">Absent: the node that answers.</param>
internal sealed record DrainOrder(bool On = true, string? Node = null);
