using Dynamo.Client.Admin;
using Dynamo.Core.Ring;

namespace Dynamo.Client.Documents;

// The JSON that the admin commands share with the HTTP API.

internal sealed record RingDocument(long Epoch, int Partitions, int Replicas, bool Settled, IReadOnlyList<PartitionDocument> Table)
{
    public static RingDocument Of(RingInfo ring, IEnumerable<int> shown, Func<int, bool> isAtRisk) => new(
        ring.Epoch, ring.PartitionCount, ring.Replicas, ring.IsSettled, [.. shown.Select(p => new PartitionDocument(
            p, [.. ring.Owners(p).Select(n => n.Name)], [.. ring.Incoming(p).Select(n => n.Name)], isAtRisk(p)))]);
}

/// <remarks><c>ToCome</c>: future owners that have not received it yet. <c>AtRisk</c>: on fewer nodes or zones than it has
/// replicas.</remarks>
internal sealed record PartitionDocument(int Partition, IReadOnlyList<string> Owners, IReadOnlyList<string> ToCome, bool AtRisk);

/// <remarks><c>Left</c>: partitions still to move. <c>Silent</c>: nodes that do not answer.</remarks>
internal sealed record TransfersDocument(long Epoch, bool Settled, int Left, IReadOnlyList<TransferDocument> Transfers, IReadOnlyList<string> Silent);

/// <remarks><c>Kind</c>: receive or hand-off. <c>Waiting</c>: what it waits for; empty: it goes on.</remarks>
internal sealed record TransferDocument(
    string Node, string Kind, int Partition, string? From, string? To, long Keys, long Bytes, long BytesPerSecond, double Progress, long ElapsedMs, long? RemainingMs, string Waiting)
{
    public static TransferDocument Of(NodeId node, string kind, PartitionTransfer t) => new(
        node.Name, kind, t.Partition, t.From?.Name, t.To?.Name, t.Keys, t.Bytes, t.BytesPerSecond, Math.Round(t.Progress, 4), (long)t.Elapsed.TotalMilliseconds,
        (long?)t.Remaining?.TotalMilliseconds, t.Waiting);
}

internal sealed record HintsDocument(long Hints, IReadOnlyList<HolderDocument> Nodes)
{
    public static async Task<HintsDocument> ReadAsync(DynamoAdmin admin, ClusterInfo cluster, TimeSpan timeout, CancellationToken stop)
    {
        var held = await admin.Nodes.AskAllAsync(cluster.Directory, m => admin.HintsAsync(m, timeout, stop), stop).ConfigureAwait(false);
        var nodes = held.Select(holder => new HolderDocument(
            holder.Key.Name, holder.Value is not null, (holder.Value ?? []).ToDictionary(c => c.Owner.Name, c => c.Hints)));
        return new(held.Received.Sum(counts => counts.Sum(c => c.Hints)), [.. nodes]);
    }
}

/// <remarks><c>For</c>: hints by the node that they are for.</remarks>
internal sealed record HolderDocument(string Node, bool Answers, IReadOnlyDictionary<string, long> For);

/// <remarks><c>Plan</c>: the plan's id, for a commit. <c>LeastBytes</c>: the least that any plan for these shares would
/// transfer. <c>Lost</c>: partitions with no owner left. <c>Removed</c>: nodes that hand nothing over. <c>Unavailable</c>:
/// the quorums that the remaining nodes could not meet, if any. <c>MayLoseWrites</c>: the buckets that may lose
/// acknowledged writes; "*" stands for those without options of their own.</remarks>
internal sealed record PlanDocument(
    string Plan, long BaseEpoch, IReadOnlyList<ShareDocument> Nodes, int Moves, long Bytes, long LeastBytes, long ExpectedMs,
    IReadOnlyList<RiskDocument> Risks, IReadOnlyList<int> Lost, IReadOnlyList<string> Removed, IReadOnlyList<string> Silent,
    string? Unavailable = null, IReadOnlyList<string>? MayLoseWrites = null)
{
    public static PlanDocument Of(PlanReport plan) => new(
        plan.Id, plan.BaseEpoch, [.. plan.Shares.Select(ShareDocument.Of)], plan.Moves, plan.Bytes, plan.MinBytes, (long)plan.ExpectedTime.TotalMilliseconds,
        [.. plan.Risks.Select(r => new RiskDocument(r.Partition, r.Nodes, r.Zones))], plan.Lost, [.. plan.Removed.Select(n => n.Name)], [.. plan.Silent.Select(n => n.Name)],
        plan.Shortfall, plan.MayLoseWrites);
}

internal sealed record ShareDocument(string Node, string Change, int Before, int After, double Share, int Receives, long Bytes)
{
    public static ShareDocument Of(PlannedShare s) => new(s.Node.Name, RingChangeWords.Of(s.Change), s.Before, s.After, Math.Round(s.Share, 4), s.Receives, s.Bytes);
}

internal sealed record RiskDocument(int Partition, int Nodes, int Zones);
