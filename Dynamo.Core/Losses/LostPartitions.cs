using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Losses;

/// <summary>Partitions that are served again although no complete replica was left.</summary>
/// <param name="Count">The partition count of the ring that numbers them; 0: unknown, and taken for any other.</param>
/// <param name="UpToN">By partition, the largest N whose buckets may lack writes.</param>
internal sealed record LostPartitions(int Count, ImmutableSortedDictionary<int, int> UpToN)
{
    public static readonly LostPartitions None = new(0, ImmutableSortedDictionary<int, int>.Empty);

    // No partition has this number. Its entry is the partition count of the others.
    private const int CountEntry = HashRing.MaxPartitions;

    /// <summary>The gossiped losses of the chosen nodes, in the current ring.</summary>
    public static LostPartitions In(ClusterState state, Func<NodeId, bool> of) => ReportsIn(state, of).Aggregate(
        None with { Count = state.Ring.To.PartitionCount }, (all, report) => all.With(Read(report.Entry.Value)));

    /// <summary>
    /// A node reports and accepts the losses that were recorded in its name, and those of nodes that are gone.
    /// </summary>
    public static Func<NodeId, bool> HeldBy(NodeId self, ClusterState state) => node => node == self || state.IsGone(node);

    public static ClusterState Accept(ClusterState state, NodeId self) =>
        state.With(ReportsIn(state, HeldBy(self, state)).Aggregate(TaggedEntries.Empty, (entries, report) =>
            entries.With(EntryTag.LostPartitions, report.Name, new(report.Entry.Version + 1))));

    public static LostPartitions Read(ReadOnlyMemory<byte> bytes)
    {
        var losses = None.UpToN;
        for (var from = new ByteReader(bytes); !from.AtEnd;) losses = losses.SetItem(from.Int(), from.Int());
        return new(losses.GetValueOrDefault(CountEntry), losses.Remove(CountEntry));
    }

    /// <summary>The union, in this ring.</summary>
    public LostPartitions With(LostPartitions other)
    {
        var (from, to) = other.Count == 0 || Count == 0 ? (1, 1) : (other.Count, Count);
        var union = UpToN;
        foreach (var (partition, n) in other.UpToN)
        {
            foreach (var part in Enumerable.Range((int)((long)partition * to / from), Math.Max(1, to / from)))
                union = union.SetItem(part, Math.Max(n, union.GetValueOrDefault(part)));
        }
        return this with { UpToN = union };
    }

    public LostPartitions Rescaled(int count) => (None with { Count = count }).With(this);

    /// <summary>Gossips a node's losses, so that they outlive its store.</summary>
    /// <returns>The same state if it has them already.</returns>
    public ClusterState Into(ClusterState state, NodeId self)
    {
        if (UpToN.IsEmpty || !state.IsFounded) return state;
        var known = In(state, node => node == self);
        var (all, version) = (known.With(this), state.Entries[EntryTag.LostPartitions, self.Name].Version);
        return all.UpToN.SequenceEqual(known.UpToN) ? state
            : state.With(TaggedEntries.Empty.With(EntryTag.LostPartitions, self.Name, new(version + 1, all.ToBytes())));
    }

    public byte[] ToBytes()
    {
        var to = new ByteWriter(256);
        foreach (var (partition, n) in Count > 0 && !UpToN.IsEmpty ? UpToN.Add(CountEntry, Count) : UpToN)
        {
            to.Count(partition);
            to.Count(n);
        }
        return to.ToArray();
    }

    private static IEnumerable<(string Name, TaggedEntry Entry)> ReportsIn(ClusterState state, Func<NodeId, bool> of) =>
        state.Entries.All(EntryTag.LostPartitions).Where(report => !report.Entry.Value.IsEmpty && of(new(report.Name)));
}
