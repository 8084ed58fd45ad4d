using Dynamo.Core.Membership;
using Dynamo.Core.Planning;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>The effect of a plan on one node.</summary>
/// <param name="Node">The node.</param>
/// <param name="Change">The change staged for the node.</param>
/// <param name="Before">Partitions of which it holds a replica now.</param>
/// <param name="After">Partitions of which it holds a replica after the plan.</param>
/// <param name="Share">Its share of all replicas after the plan, 0 to 1.</param>
/// <param name="Receives">Partitions that it receives.</param>
/// <param name="Bytes">Bytes that it receives, estimated from what the owners hold now.</param>
public sealed record PlannedShare(NodeId Node, RingChange Change, int Before, int After, double Share, int Receives, long Bytes);

/// <summary>A partition whose owners change.</summary>
/// <param name="Partition">Partition number, from 0.</param>
/// <param name="Owners">The current owners, in the order of the preference list.</param>
/// <param name="Afterwards">The owners after the plan.</param>
public sealed record PlannedOwners(int Partition, IReadOnlyList<NodeId> Owners, IReadOnlyList<NodeId> Afterwards);

internal enum CommitGuard
{
    PlanChanged,
    RemovesLiveNode,
    MayLoseWrites,
    Shortfall,
}

/// <summary>A plan and its estimated cost. Estimates assume that keys are spread evenly over partitions.</summary>
public sealed class PlanReport
{
    // An unhindered node takes one chunk of 256 KiB every 20 ms (dynamo.transfers), and compares each partition with its owners.
    private const double BytesPerSecond = 12.5 * (1 << 20);
    private const int MaxNamedBuckets = 10;
    private static readonly TimeSpan PerPartition = TimeSpan.FromMilliseconds(50);
    private readonly ClusterState _planned;

    internal PlanReport(ClusterDirectory directory, RingPlan plan, IEnumerable<NodeStatus> statuses)
    {
        (Plan, _planned) = (plan, directory.State);
        var now = Splitting.Source(directory.State);
        var held = statuses.Where(s => now.PartitionsOwnedBy(s.Node) > 0).ToDictionary(s => s.Node, s => s.Bytes / now.PartitionsOwnedBy(s.Node));
        var average = held.Count == 0 ? 0 : (long)held.Values.Average();
        var staged = directory.State.Staged.ToDictionary();
        double places = Math.Max(1, plan.Target.Owners.Sum(o => o.Length));
        Shares =
        [
            .. now.Nodes.Union(plan.Target.Nodes).Order().Select(node =>
            {
                var received = plan.Moves.Where(m => m.To == node).ToArray();
                var after = plan.Target.PartitionsOwnedBy(node);
                return new PlannedShare(
                    node, ChangeOf(node, staged), now.PartitionsOwnedBy(node), after, after / places, received.Length, received.Sum(m => BytesOf(m.Partition)));
            }),
        ];
        Bytes = Shares.Sum(s => s.Bytes);
        MinBytes = plan.Moves.Length == 0 ? 0 : Bytes * Shares.Sum(s => Math.Max(0, s.After - s.Before)) / plan.Moves.Length;
        // Nodes receive in parallel, so the one that receives most finishes last.
        ExpectedTime = Shares.Select(s => (PerPartition * s.Receives) + TimeSpan.FromSeconds(s.Bytes / BytesPerSecond)).DefaultIfEmpty().Max();
        var answering = statuses.Select(s => s.Node).ToHashSet();
        Silent = [.. directory.State.Present.Where(m => !answering.Contains(m.Id)).Select(m => m.Id)];
        Owners = [.. plan.Target.Owners.Index().Where(o => !o.Item.AsSpan().SequenceEqual(now.Owners[o.Index].AsSpan())).Select(o => new PlannedOwners(o.Index, now.Owners[o.Index], o.Item))];
        // Removing dead nodes does no harm to a bucket that already lacks its quorum.
        var live = now.Nodes.Count(node => answering.Contains(node) || !directory.Unreachable.Contains(node));
        var available = directory.State.Buckets.Select(b => (Name: (string?)b.Key, b.Value.Options.Quorum))
            .Prepend((Name: null, directory.Defaults.Quorum)).Where(b => QuorumShortfall.NodesNeeded(b.Quorum) <= live);
        // Leaving nodes may keep partitions until a follow-up plan.
        var remaining = plan.NeedsFollowUp ? plan.Claimants.Length : Shares.Count(share => share.After > 0);
        Shortfall = QuorumShortfall.Describe(available, remaining);
        KeepsOneCopy = directory.Defaults.Quorum.N == 1 && remaining > now.Nodes.Count();
        MayLoseWrites = [.. PossibleLoss.BucketsAtRisk(directory.State, directory.Defaults, plan.Removed)];

        long BytesOf(int partition) => now.Owners[partition].Where(held.ContainsKey).Select(o => held[o]).DefaultIfEmpty(average).Max();
    }

    /// <summary>The plan's id, 16 hex digits. The same ring, staged changes and answering nodes give the same id.</summary>
    public string Id => Plan.Id.ToString("x16");

    /// <summary>The epoch of the ring that the plan starts from.</summary>
    public long BaseEpoch => Plan.BaseEpoch;

    /// <summary>The epoch of the ring that the plan produces.</summary>
    public long Epoch => Plan.Target.Epoch;

    /// <summary>The number of partitions after the plan.</summary>
    public int PartitionCount => Plan.Target.PartitionCount;

    /// <summary>The nodes will have too few partitions each for even shares: see <see cref="DynamoAdmin.SplitAsync"/>.</summary>
    public bool AdvisesSplit => Splitting.IsAdvisable(Plan.Target);

    /// <summary>The effect of the plan on each node.</summary>
    public IReadOnlyList<PlannedShare> Shares { get; }

    /// <summary>The partitions whose owners change.</summary>
    public IReadOnlyList<PlannedOwners> Owners { get; }

    /// <summary>The number of replicas copied to a node.</summary>
    public int Moves => Plan.Moves.Length;

    /// <summary>The number of partitions with a replica that moves.</summary>
    public int PartitionsMoved => Plan.Moves.DistinctBy(m => m.Partition).Count();

    /// <summary>Bytes of keys and values to transfer, estimated.</summary>
    public long Bytes { get; }

    /// <summary>The least that any plan for these shares would transfer, in bytes, estimated.</summary>
    public long MinBytes { get; }

    /// <summary>Estimated duration on otherwise idle nodes.</summary>
    public TimeSpan ExpectedTime { get; }

    /// <summary>Partitions that are on too few nodes or zones after the plan.</summary>
    public IReadOnlyList<PartitionAtRisk> Risks => [.. Plan.Risks.Select(r => new PartitionAtRisk(r.Partition, r.Nodes, r.Zones))];

    /// <summary>Partitions with no owner left: data that only those owners held is lost.</summary>
    public IReadOnlyList<int> Lost => Plan.Lost;

    /// <summary>Nodes that hand nothing over: those removed by force, and replaced ones that do not answer. Data that only they hold is lost.</summary>
    public IReadOnlyList<NodeId> Removed => Plan.Removed;

    /// <summary>
    /// The buckets that may lose acknowledged writes, because too many of a key's replicas are removed or still refilling.
    /// "*" stands for all buckets without options of their own.
    /// </summary>
    public IReadOnlyList<string> MayLoseWrites { get; }

    /// <summary>Those of the removed nodes that answer: their removal may have been staged, and forgotten, while they were down.</summary>
    public IReadOnlyList<NodeId> RemovedAlive => [.. Removed.Except(Silent)];

    /// <summary>Nodes that do not answer: data that only they hold is not transferred.</summary>
    public IReadOnlyList<NodeId> Silent { get; }

    /// <summary>Describes the quorums that can be met now, but not after the plan; null: there are none.</summary>
    public string? Shortfall { get; }

    /// <summary>The ring grows, but buckets without options of their own still have one copy of each key.</summary>
    internal bool KeepsOneCopy { get; }

    internal RingPlan Plan { get; }

    /// <summary>Describes <see cref="MayLoseWrites"/>; null: no bucket may lose writes.</summary>
    internal string? LossWarning
    {
        get
        {
            if (MayLoseWrites is []) return null;
            string[] named = [.. MayLoseWrites.Where(bucket => bucket != PossibleLoss.OtherBuckets)];
            List<string> buckets = [];
            var more = named.Length > MaxNamedBuckets ? ", …" : "";
            if (named.Length > 0) buckets.Add($"the buckets {string.Join(", ", named.Take(MaxNamedBuckets))}{more}");
            if (named.Length < MayLoseWrites.Count) buckets.Add("all buckets with the default options");
            return $"acknowledged writes may be lost in {string.Join(", and in ", buckets)}: "
                + "keep the disks of the removed nodes for 'dynamo admin salvage'";
        }
    }

    /// <summary>Applies the guards of `dynamo admin commit`, which <see cref="DynamoAdmin.CommitAsync"/> does not apply.</summary>
    /// <param name="reviewedId">The <see cref="Id"/> that an operator has reviewed. The removal of a live node needs it.</param>
    /// <param name="acceptsShortfall">The operator accepts the <see cref="Shortfall"/>.</param>
    /// <param name="acceptsLoss">The operator accepts the risk to the buckets in <see cref="MayLoseWrites"/>.</param>
    /// <returns>Null: the plan may be committed.</returns>
    public string? WhyNotCommit(string? reviewedId = null, bool acceptsShortfall = false, bool acceptsLoss = false) =>
        ObjectionTo(reviewedId, acceptsShortfall, acceptsLoss)?.Reason;

    /// <inheritdoc cref="WhyNotCommit" path="/param"/>
    internal (CommitGuard Guard, string Reason)? ObjectionTo(string? reviewedId, bool acceptsShortfall, bool acceptsLoss)
    {
        if (reviewedId is not null && !reviewedId.Equals(Id, StringComparison.OrdinalIgnoreCase))
            return (CommitGuard.PlanChanged, $"the plan is now {Id}, not {reviewedId}");
        if (reviewedId is null && RemovedAlive is { Count: > 0 } alive)
        {
            var verb = alive.Count == 1 ? "is" : "are";
            return (CommitGuard.RemovesLiveNode, $"the plan removes {string.Join(", ", alive)}, which {verb} alive");
        }
        var shortfall = acceptsShortfall ? null : Shortfall;
        // One --yes accepts both, so the objection names both.
        if (LossWarning is { } loss && !acceptsLoss)
            return (CommitGuard.MayLoseWrites, shortfall is null ? loss : $"{shortfall}, and {loss}");
        return shortfall is null ? null : (CommitGuard.Shortfall, shortfall);
    }

    internal PlanFate FateIn(ClusterState now) => PlanFates.Of(Plan, _planned, now);

    private static RingChange ChangeOf(NodeId node, Dictionary<NodeId, StagedChange> staged)
    {
        if (staged.TryGetValue(node, out var change)) return (RingChange)change.Kind;
        return staged.Values.Any(c => c.By == node) ? RingChange.Join : RingChange.None;
    }
}
