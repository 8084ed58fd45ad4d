using System.Collections.Immutable;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Dynamo.Core.Ring;

/// <summary>
/// Consistent hashing (section 4.2 of the paper).
/// An immutable table partition → owners with an epoch: the paper's strategy 3 (section 6.2), with Q equal partitions named by the top
/// bits of the token, each with the nodes that hold its replicas, in the order in which they are asked. A change of membership makes
/// a new table with the next epoch.
/// </summary>
internal sealed class HashRing : IEquatable<HashRing>
{
    public const int MaxPartitions = 16384;

    /// <summary>The maximum length of a walk: with this many nodes in a row down, no quorum is met anyway.</summary>
    public const int MaxWalk = 64;

    public static readonly HashRing None = new(0, []);

    // Each so many partitions one remembers the walk from there on: where a node owns few partitions, others would go around half the ring to find it.
    private const int BetweenMilestones = 64;

    private readonly int _shift;
    private readonly ImmutableArray<NodeId>[] _walks;
    private Dictionary<NodeId, int>? _owned;
    private ImmutableArray<NodeId>[]? _milestones;

    /// <param name="owners">The distinct owners of each partition, in the order in which they are asked; a power of two of partitions, or none.</param>
    public HashRing(long epoch, ImmutableArray<ImmutableArray<NodeId>> owners)
    {
        if (owners.Length > 0) CheckPartitions(owners.Length);
        Epoch = epoch;
        Owners = owners;
        _shift = 64 - BitOperations.Log2((uint)Math.Max(1, owners.Length));
        _walks = new ImmutableArray<NodeId>[owners.Length];
    }

    public long Epoch { get; }

    public ImmutableArray<ImmutableArray<NodeId>> Owners { get; }

    public int PartitionCount => Owners.Length;

    public bool IsNone => Owners.IsEmpty;

    /// <summary>The maximum number of owners of any partition.</summary>
    public int Replicas => Owners.IsEmpty ? 0 : Owners.Max(o => o.Length);

    public IReadOnlyCollection<NodeId> Nodes => Owned.Keys;

    // Of a table in which some partitions have moved: the tables that they come from and go to.
    private HashRing? Former { get; init; }

    private HashRing? Next { get; init; }

    // Nodes beyond a partition's list are only fallbacks, whatever N is.
    private bool HasListedPrimaries { get; init; }

    // Counted on first use: while partitions move, each one that has arrived makes another ring.
    private Dictionary<NodeId, int> Owned => _owned ??= CountOwned();

    /// <exception cref="ArgumentException">Not a power of two from 1 to <see cref="MaxPartitions"/>.</exception>
    public static void CheckPartitions(int partitions)
    {
        if (!BitOperations.IsPow2(partitions) || partitions > MaxPartitions)
            throw new ArgumentException($"the number of partitions must be a power of two up to {MaxPartitions}, not {partitions}", nameof(partitions));
    }

    /// <summary>The table a new cluster starts with: a pure function of its founders' names, so all of them make the same one.</summary>
    /// <param name="replicas">Owners of each partition; fewer when there are fewer founders.</param>
    public static HashRing Founding(IEnumerable<NodeId> founders, int partitions, int replicas)
    {
        CheckPartitions(partitions);
        var nodes = founders.Distinct().Order().ToArray();
        if (nodes.Length == 0) return None;
        var owners = Enumerable.Range(0, partitions)
            .Select(p => Enumerable.Range(0, Math.Min(replicas, nodes.Length)).Select(place => nodes[(p + place) % nodes.Length]).ToImmutableArray());
        return new HashRing(1, [.. owners]);
    }

    public int PartitionOf(Token token) => token.PartitionOf(PartitionCount);

    /// <summary>The token range of a partition, both ends included.</summary>
    public (Token First, Token Last) Tokens(int partition)
    {
        if (PartitionCount <= 1) return (new Token(0), new Token(ulong.MaxValue));
        var first = (ulong)partition << _shift;
        return (new Token(first), new Token(first + ((1UL << _shift) - 1)));
    }

    /// <summary>The part of a partition that lies before a key, 0 to 1, by tokens, over which keys are spread evenly.</summary>
    public double Covered(int partition, StorageKey? upTo)
    {
        var (first, last) = Tokens(partition);
        return upTo is { } key ? (key.Token.Value - first.Value) / ((double)last.Value - first.Value + 1) : 0;
    }

    /// <summary>
    /// The nodes in the order in which they are asked for the partition: its owners, then those of the partitions that follow
    /// clockwise, each once (section 4.3). Its first N are the primaries, the others are their fallbacks.
    /// </summary>
    public ImmutableArray<NodeId> Walk(int partition)
    {
        // Built on first use: two threads may both build it, with equal results.
        if (_walks[partition].IsDefault) _walks[partition] = TableOf(partition)?.Walk(partition) ?? WalkFrom(partition);
        return _walks[partition];
    }

    /// <summary>The N primaries of a partition (section 4.3); fewer when the ring has fewer nodes.</summary>
    public ReadOnlySpan<NodeId> Primaries(int partition, int n)
    {
        // Without a walk, which a new ring has to find first.
        if (n <= Owners[partition].Length) return Owners[partition].AsSpan()[..n];
        if (TableOf(partition) is { } table) return table.Primaries(partition, n);
        var walk = HasListedPrimaries ? Owners[partition].AsSpan() : Walk(partition).AsSpan();
        return walk[..Math.Min(n, walk.Length)];
    }

    public bool IsPrimary(NodeId node, int partition, int n) => Primaries(partition, n).Contains(node);

    /// <summary>The number of partitions of which the node holds a replica.</summary>
    public int PartitionsOwnedBy(NodeId node) => Owned.GetValueOrDefault(node);

    public bool Equals(HashRing? other) => ReferenceEquals(this, other) || (other is not null && Epoch == other.Epoch && HasOwnersOf(other));

    /// <summary>Every partition has the same owners in the same order.</summary>
    public bool HasOwnersOf(HashRing other)
    {
        if (Owners.Length != other.Owners.Length) return false;
        for (var p = 0; p < Owners.Length; p++)
            if (!Owners[p].AsSpan().SequenceEqual(other.Owners[p].AsSpan())) return false;
        return true;
    }

    public override bool Equals(object? obj) => Equals(obj as HashRing);

    public override int GetHashCode() => HashCode.Combine(Epoch, Owners.Length);

    /// <summary>Each partition as two halves with its owners. Every token keeps its primaries and fallbacks.</summary>
    internal HashRing Doubled() => new(Epoch, [.. Owners.SelectMany(owners => new[] { owners, owners })]);

    /// <summary>The same table, in which no walk fills a short list up to N primaries.</summary>
    internal HashRing WithListedPrimaries() => new(Epoch, Owners) { HasListedPrimaries = true };

    /// <summary>A mix of two tables, in which each partition has the primaries and fallbacks of its own table.</summary>
    /// <param name="from">Null: the partitions that have not moved walk the mix.</param>
    internal static HashRing Between(HashRing? from, HashRing to, ImmutableArray<ImmutableArray<NodeId>> owners) =>
        new(to.Epoch, owners) { Former = from, Next = to };

    private HashRing? TableOf(int partition) => Next?.Owners[partition] == Owners[partition] ? Next : Former;

    private Dictionary<NodeId, int> CountOwned()
    {
        var owned = new Dictionary<NodeId, int>();
        foreach (var list in Owners)
            foreach (var owner in list) CollectionsMarshal.GetValueRefOrAddDefault(owned, owner, out _)++;
        return owned;
    }

    /// <param name="found">Null: all milestones.</param>
    private ImmutableArray<NodeId> WalkFrom(int partition, ImmutableArray<NodeId>[]? found = null)
    {
        var max = Math.Min(MaxWalk, Owned.Count);
        var walk = ImmutableArray.CreateBuilder<NodeId>(max);
        var met = new HashSet<NodeId>();
        var next = partition;
        do
        {
            Meet(Owners[next]);
            next = (next + 1) % PartitionCount;
        }
        while (walk.Count < max && next % BetweenMilestones != 0);
        if (walk.Count < max) Meet((found ?? (_milestones ??= FindMilestones()))[next / BetweenMilestones]);
        return walk.ToImmutable();

        void Meet(ImmutableArray<NodeId> nodes)
        {
            foreach (var node in nodes)
                if (walk.Count < max && met.Add(node)) walk.Add(node);
        }
    }

    private ImmutableArray<NodeId>[] FindMilestones()
    {
        var found = new ImmutableArray<NodeId>[(PartitionCount + BetweenMilestones - 1) / BetweenMilestones];
        Array.Fill(found, []);
        // Backwards, since each goes on where the next one begins, and twice around, since the last goes on at the first.
        for (var i = (2 * found.Length) - 1; i >= 0; i--) found[i % found.Length] = WalkFrom(i % found.Length * BetweenMilestones, found);
        return found;
    }
}
