using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Membership;

/// <summary>
/// The ring as the cluster agrees on it: a plan's old and new table, and the partitions that each node has received so far. Old owners serve a
/// partition until every new one has reported that it holds the partition; from then on the new ones do. Reports only grow, so
/// <see cref="Merge"/> is a join. Of two plans for one epoch the greater id wins everywhere, and the other plan is dropped whole.
/// </summary>
internal sealed class RingVersion : IEquatable<RingVersion>
{
    // The first ring has its number of replicas in the top bits of its id.
    private const int ReplicasShift = 56;

    // The next bits rank first rings: a provisional ring loses to any other, and a claimed ring wins.
    private const ulong RankBits = 0x00FF_FFFF_FF00_0000;

    // A report of this impossible name marks a plan from or to a ring of fewer than N nodes.
    internal static readonly NodeId SmallRingMark = new("#small-ring");

    public static readonly RingVersion None = new(HashRing.None, HashRing.None, 0, ImmutableSortedDictionary<NodeId, MemberStatus>.Empty);

    // Of each partition, when first asked for; the same for all versions of a plan.
    private readonly ImmutableArray<NodeId>[] _newOwners;
    private byte[]? _written;

    /// <param name="from">The table that served before; <see cref="HashRing.None"/> for the first ring.</param>
    /// <param name="planId">A hash of both tables and of the plan's other effects, so that two plans have different ids.</param>
    /// <param name="standings">The status of each node that this plan or an earlier one names; any other node waits to join.</param>
    /// <param name="reports">The partitions received under the plan, for each node that knows of the plan.</param>
    public RingVersion(
        HashRing from, HashRing to, ulong planId, ImmutableSortedDictionary<NodeId, MemberStatus> standings, ImmutableSortedDictionary<NodeId, PartitionSet>? reports = null)
    {
        From = reports?.ContainsKey(SmallRingMark) == true ? from.WithListedPrimaries() : from;
        To = to;
        PlanId = planId;
        Standings = standings;
        Reports = reports ?? ImmutableSortedDictionary<NodeId, PartitionSet>.Empty;
        _newOwners = new ImmutableArray<NodeId>[to.PartitionCount];
        Serving = Serve();
    }

    /// <param name="isMoving">The reports name more partitions than before.</param>
    private RingVersion(RingVersion before, ImmutableSortedDictionary<NodeId, MemberStatus> standings, ImmutableSortedDictionary<NodeId, PartitionSet> reports, bool isMoving)
    {
        (From, To, PlanId, Standings, Reports, _newOwners) = (before.From, before.To, before.PlanId, standings, reports, before._newOwners);
        Serving = isMoving ? Serve() : before.Serving;
    }

    public HashRing From { get; }

    public HashRing To { get; }

    public ulong PlanId { get; }

    public ImmutableSortedDictionary<NodeId, MemberStatus> Standings { get; }

    public ImmutableSortedDictionary<NodeId, PartitionSet> Reports { get; }

    /// <summary>The owners that serve each partition now; requests follow this table.</summary>
    public HashRing Serving { get; }

    /// <summary>The binary form, made once: each exchange of gossip hashes, marks, compares and sends it.</summary>
    internal ReadOnlySpan<byte> Written => _written ??= StateCodec.Written(this);

    public long Epoch => To.Epoch;

    /// <summary>The nodes that own a partition now, or will when the plan has ended.</summary>
    internal IEnumerable<NodeId> Owners => Serving.Nodes.Union(To.Nodes);

    public bool IsSettled => ReferenceEquals(Serving, To);

    private bool IsOfSmallRing => Reports.ContainsKey(SmallRingMark);

    /// <summary>The first ring. If the founders' settings differ, in replicas or in founders, the greatest number of replicas wins.</summary>
    public static RingVersion Founding(HashRing ring) => new(
        HashRing.None, ring, ((ulong)ring.Replicas << ReplicasShift) | (HashOf(ring) >> (64 - ReplicasShift)),
        ring.Nodes.ToImmutableSortedDictionary(n => n, _ => MemberStatus.Up));

    /// <summary>A first ring that was made without knowing every founder's zone and weight.</summary>
    internal bool IsProvisional => Epoch == 1 && From.IsNone && (PlanId & RankBits) == 0;

    internal RingVersion AsProvisional() => new(From, To, PlanId & ~RankBits, Standings);

    internal RingVersion AsClaimed() => new(From, To, PlanId | RankBits, Standings);

    /// <summary>
    /// Marks a new plan from or to a ring of fewer than N nodes. A node is then a primary of
    /// a partition only once it has received it, although that leaves fewer than N.
    /// </summary>
    internal RingVersion AsOfSmallRing() => new(From, To, PlanId, Standings, Reports.SetItem(SmallRingMark, default));

    /// <summary>The owners and members of a settled ring, under a later epoch.</summary>
    internal RingVersion At(long epoch) => new(HashRing.None, new HashRing(epoch, To.Owners), PlanId, Standings);

    /// <summary>The id of a plan from one table to another, with its other effects.</summary>
    public static ulong IdOf(HashRing from, HashRing to, Action<ByteWriter> besides)
    {
        var writer = new ByteWriter(4096);
        foreach (var table in (ReadOnlySpan<HashRing>)[from, to]) Write(writer, table);
        besides(writer);
        return Fingerprint.Of(writer);
    }

    /// <summary>Every node that the plan keeps has reported that it knows of it.</summary>
    public bool IsKnownByAll => !From.IsNone && Standings.All(s => s.Value is not (MemberStatus.Up or MemberStatus.Leaving) || Reports.ContainsKey(s.Key));

    public bool IsAfter(RingVersion other) => (Epoch, PlanId).CompareTo((other.Epoch, other.PlanId)) > 0;

    public bool IsSamePlan(RingVersion other) => Epoch == other.Epoch && PlanId == other.PlanId;

    public bool IsMoved(int partition)
    {
        if (From.IsNone) return true;
        foreach (var node in NewOwners(partition))
            if (!(Reports.TryGetValue(node, out var received) && received.Contains(partition))) return false;
        return true;
    }

    /// <summary>
    /// The partition's list shrinks, and the owners that stay must first compare with the others. A plan says so
    /// by giving both tables one epoch.
    /// </summary>
    internal bool Consolidates(int partition) =>
        !From.IsNone && From.Epoch == To.Epoch && From.Owners[partition].Length > To.Owners[partition].Length;

    /// <summary>The nodes that will own the partition but do not serve it yet.</summary>
    public ImmutableArray<NodeId> Incoming(int partition) =>
        IsSettled || Serving.Owners[partition] == To.Owners[partition] ? [] : NewOwners(partition);

    /// <summary>The node will own the partition but does not serve it yet.</summary>
    public bool IsIncoming(NodeId node, int partition) => Incoming(partition).Contains(node);

    /// <summary>The node waits to join, or its join has brought it no partition yet.</summary>
    internal bool HasReceivedNothing(NodeId node) =>
        !From.Nodes.Contains(node) && !Serving.Nodes.Contains(node) && Reports.GetValueOrDefault(node).Words.Length == 0;

    /// <summary>A plan that changes nothing, and wins over any other one for its epoch.</summary>
    public RingVersion Again() => new(To, new HashRing(Epoch + 1, To.Owners), ulong.MaxValue, Standings);

    /// <summary>Records that the node has received the partition.</summary>
    public RingVersion With(NodeId node, int partition) => With(node, Reports.GetValueOrDefault(node).Add(partition));

    /// <summary>Records that the node knows of the plan.</summary>
    public RingVersion KnownBy(NodeId node) => Reports.ContainsKey(node) ? this : With(node, PartitionSet.Empty);

    public RingVersion Merge(RingVersion other)
    {
        if (!IsSamePlan(other)) return other.IsAfter(this) ? other : this;
        // Two nodes may commit one plan on either side of a rise of the feature level.
        if ((other.IsOfSmallRing, other.From.Epoch).CompareTo((IsOfSmallRing, From.Epoch)) < 0) return other.Merge(this);
        var (reports, isMoving) = (Reports, false);
        foreach (var (node, received) in other.Reports.Remove(SmallRingMark))
        {
            var isKnown = reports.TryGetValue(node, out var known);
            var both = known.Union(received);
            if (isKnown && both.Equals(known)) continue;
            reports = reports.SetItem(node, both);
            isMoving |= !both.Equals(known);
        }
        // A plan has one set of standings; merging them anyway keeps this a join whatever a peer sends.
        var standings = Standings;
        foreach (var (node, status) in other.Standings)
            if (!standings.TryGetValue(node, out var known) || status > known) standings = standings.SetItem(node, status);
        return ReferenceEquals(reports, Reports) && ReferenceEquals(standings, Standings) ? this : new RingVersion(this, standings, reports, isMoving);
    }

    public bool Equals(RingVersion? other) =>
        ReferenceEquals(this, other) || (other is not null && IsSamePlan(other) && To.Equals(other.To) && From.Equals(other.From)
            && Standings.SequenceEqual(other.Standings) && Reports.SequenceEqual(other.Reports));

    public override bool Equals(object? obj) => Equals(obj as RingVersion);

    public override int GetHashCode() => HashCode.Combine(Epoch, PlanId);

    private RingVersion With(NodeId node, PartitionSet received) => new(this, Standings, Reports.SetItem(node, received), isMoving: received.Words.Length > 0);

    // An owner that moves forward may lack the keys of buckets with a smaller N. Where a list shrinks, the plan has
    // taken such owners out of the old table.
    private ImmutableArray<NodeId> NewOwners(int partition)
    {
        ref var known = ref _newOwners[partition];
        return !known.IsDefault ? known
            : known = Consolidates(partition) ? To.Owners[partition] : Find(From.Owners[partition], To.Owners[partition]);

        static ImmutableArray<NodeId> Find(ImmutableArray<NodeId> from, ImmutableArray<NodeId> to) =>
            [.. to.Where((node, place) => from.IndexOf(node) is var was && (was < 0 || (was > place && from.Length <= to.Length)))];
    }

    private static ulong HashOf(HashRing table)
    {
        var writer = new ByteWriter(4096);
        Write(writer, table);
        return Fingerprint.Of(writer);
    }

    private static void Write(ByteWriter to, HashRing table)
    {
        to.Count(table.Epoch);
        to.Count(table.PartitionCount);
        foreach (var owners in table.Owners)
        {
            to.Count(owners.Length);
            foreach (var owner in owners) to.Text(owner.Name);
        }
    }

    private HashRing Serve()
    {
        if (From.IsNone) return To;
        var (owners, isSettled) = (new ImmutableArray<NodeId>[To.PartitionCount], true);
        for (var p = 0; p < owners.Length; p++)
        {
            var isMoved = IsMoved(p);
            owners[p] = isMoved ? To.Owners[p] : From.Owners[p];
            isSettled &= isMoved;
        }
        var table = ImmutableCollectionsMarshal.AsImmutableArray(owners);
        if (isSettled) return To;
        // A walk over both tables would fill a short list up to N with nodes that do not hold the partition.
        if (IsOfSmallRing) return HashRing.Between(From, To, table);
        return To.Nodes.Count < From.Replicas ? HashRing.Between(from: null, To, table) : new HashRing(To.Epoch, table);
    }
}
