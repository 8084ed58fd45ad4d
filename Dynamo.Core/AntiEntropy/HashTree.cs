using System.Numerics;

namespace Dynamo.Core.AntiEntropy;

/// <summary>
/// The Merkle tree, or hash tree, of one partition, which anti-entropy compares (section 4.7).
/// A leaf is the XOR of the digests of its keys, so a write updates it in O(1); a node above
/// the leaves hashes its sixteen children, on demand. Not thread-safe.
/// </summary>
internal sealed class HashTree
{
    public const int Fanout = 16;

    // A tree may have half a megabyte of leaves, and in a small store few keys: leaves are made in blocks, each when its first one is set.
    private const int BlockBits = 8;
    private static readonly ulong[] NoLeaves = new ulong[1 << BlockBits];

    private readonly int _depth;
    private readonly int _leafShift;
    private readonly ulong[]?[] _leaves;

    // The levels above the leaves.
    private readonly ulong[][] _levels;

    // Of each level above the leaves: a bit for each node whose children have changed. Leaves mark the last level, and the others follow when a hash is asked for.
    private readonly ulong[][] _stale;
    private bool _isStale;

    /// <param name="depth">Levels below the root, 1 to 5: the tree has 16^depth leaves.</param>
    /// <param name="partitionBits">Number of top bits of a token that name the partition; the next bits name the leaf.</param>
    public HashTree(int depth, int partitionBits)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(depth, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(depth, 5);
        _depth = depth;
        _leafShift = 64 - partitionBits - (4 * depth);
        LeafCount = 1 << (4 * depth);
        _leaves = new ulong[]?[Math.Max(1, LeafCount >> BlockBits)];
        _levels = [.. Enumerable.Range(0, depth).Select(level => new ulong[1 << (4 * level)])];
        _stale = [.. _levels.Select(nodes => new ulong[(nodes.Length + 63) / 64])];
    }

    public int Depth => _depth;

    public int LeafCount { get; }

    public ulong Root => Hash(0, 0);

    public int LeafOf(Ring.Token token) => (int)((token.Value >> _leafShift) & (ulong)(LeafCount - 1));

    /// <summary>Adds a key, takes it away, or changes it.</summary>
    /// <param name="digests">The key's digests before and after, combined by XOR; 0 is that of an absent key.</param>
    public void Change(Ring.Token token, ulong digests)
    {
        if (digests != 0) Leaf(LeafOf(token)) ^= digests;
    }

    /// <summary>The hash of a node; level 0 is the root, level <see cref="Depth"/> the leaves.</summary>
    public ulong Hash(int level, int index)
    {
        Refresh();
        return level < _depth ? _levels[level][index] : ChildrenOf(_depth - 1, index / Fanout)[index % Fanout];
    }

    /// <summary>The hashes of a node's sixteen children.</summary>
    public ulong[] Children(int level, int index)
    {
        Refresh();
        return ChildrenOf(level, index).ToArray();
    }

    /// <summary>The leaves that are not empty, in order.</summary>
    public IEnumerable<(int Leaf, ulong Hash)> Leaves()
    {
        for (var block = 0; block < _leaves.Length; block++)
        {
            if (_leaves[block] is not { } leaves) continue;
            for (var i = 0; i < leaves.Length; i++)
                if (leaves[i] != 0) yield return ((block << BlockBits) + i, leaves[i]);
        }
    }

    /// <summary>Sets a leaf of a saved tree.</summary>
    public void Load(int leaf, ulong hash) => Leaf(leaf) = hash;

    // For a change: the nodes above it are hashed anew.
    private ref ulong Leaf(int leaf)
    {
        Mark(_depth - 1, leaf / Fanout);
        _isStale = true;
        return ref (_leaves[leaf >> BlockBits] ??= new ulong[1 << BlockBits])[leaf & ((1 << BlockBits) - 1)];
    }

    private ReadOnlySpan<ulong> ChildrenOf(int level, int index)
    {
        var first = index * Fanout;
        return level < _depth - 1 ? _levels[level + 1].AsSpan(first, Fanout)
            : (_leaves[first >> BlockBits] ?? NoLeaves).AsSpan(first & ((1 << BlockBits) - 1), Fanout);
    }

    private void Refresh()
    {
        if (!_isStale) return;
        for (var level = _depth - 1; level >= 0; level--)
        {
            var marks = _stale[level];
            for (var word = 0; word < marks.Length; word++)
            {
                for (; marks[word] != 0; marks[word] &= marks[word] - 1)
                {
                    var index = (word * 64) + BitOperations.TrailingZeroCount(marks[word]);
                    _levels[level][index] = Combine(ChildrenOf(level, index));
                    if (level > 0) Mark(level - 1, index / Fanout);
                }
            }
        }
        _isStale = false;
    }

    private void Mark(int level, int index) => _stale[level][index >> 6] |= 1UL << (index & 63);

    // An all-zero subtree hashes to zero, so an empty tree of any depth has root 0.
    private static ulong Combine(ReadOnlySpan<ulong> children)
    {
        var hash = 0xcbf29ce484222325UL;
        var any = false;
        foreach (var child in children)
        {
            any |= child != 0;
            hash = (hash ^ child) * 0x9e3779b97f4a7c15UL;
            hash ^= hash >> 29;
        }
        return any ? hash : 0;
    }
}
