using System.Numerics;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Core.AntiEntropy;

/// <summary>
/// The hash trees of all partitions of a node, built by one scan of the store in token order while writes go on: a write behind the scan
/// updates its tree in O(1), a write ahead of it is left to the scan. Not thread-safe.
/// </summary>
internal sealed class Forest
{
    private readonly HashRing _shape;
    private HashTree?[] _trees;
    private readonly int _partitionBits;

    /// <param name="partitions">A power of two.</param>
    public Forest(int partitions)
    {
        _shape = HashRing.Founding([new NodeId("shape")], partitions, replicas: 1);
        _trees = new HashTree?[partitions];
        _partitionBits = BitOperations.Log2((uint)partitions);
        Depth = DepthFor(_partitionBits);
    }

    public int PartitionCount => _trees.Length;

    /// <summary>Levels of every tree.</summary>
    public int Depth { get; }

    /// <summary>The last key scanned; null before the first.</summary>
    public StorageKey? ScannedTo { get; private set; }

    public bool IsBuilt { get; private set; }

    /// <summary>The depth for about a million leaves in all: with a million keys, a leaf that differs names about one key.</summary>
    public static int DepthFor(int partitionBits) => Math.Clamp((20 - partitionBits + 3) / 4, 1, 5);

    public bool IsPartitionBuilt(int partition) =>
        IsBuilt || (ScannedTo is { } to && to.Token.CompareTo(_shape.Tokens(partition).Last) > 0);

    public ulong RootOf(int partition) => _trees[partition]?.Root ?? 0;

    public RootHash Root(int partition) => new(partition, RootOf(partition));

    /// <summary>The hashes of a tree node's sixteen children; zeros in a partition without keys.</summary>
    public ulong[] Children(int partition, int level, int index) => _trees[partition]?.Children(level, index) ?? new ulong[HashTree.Fanout];

    /// <summary>The partition's leaves that are not empty, in order.</summary>
    public IEnumerable<(int Leaf, ulong Hash)> Leaves(int partition) => _trees[partition]?.Leaves() ?? [];

    /// <summary>The token range of a leaf, both ends included.</summary>
    public (Token First, Token Last) Tokens(int partition, int leaf)
    {
        var shift = 64 - _partitionBits - (4 * Depth);
        var first = _shape.Tokens(partition).First.Value + ((ulong)leaf << shift);
        return (new Token(first), new Token(first + ((1UL << shift) - 1)));
    }

    /// <summary>Updates the trees after a write.</summary>
    /// <returns>False: the key is ahead of the scan, which will find it as it is then.</returns>
    public bool TryApply(RecordChange change)
    {
        if (!IsScanned(change.Token)) return false;
        TreeOf(change.Token).Change(change.Token, change.Digests);
        return true;
    }

    /// <summary>A read-only view that takes each partition's tree from a forest of the same shape.</summary>
    internal Forest Mixed(Func<int, Forest> forestOf)
    {
        var mixed = (Forest)MemberwiseClone();
        mixed._trees = [.. _trees.Select((_, partition) => forestOf(partition)._trees[partition])];
        return mixed;
    }

    /// <summary>Adds the keys of a built forest of the same shape.</summary>
    internal void CopyFrom(Forest other)
    {
        for (var partition = 0; partition < PartitionCount; partition++)
            foreach (var (leaf, hash) in other.Leaves(partition)) Load(partition, leaf, hash);
    }

    /// <summary>Adds the next records of the scan; an empty list ends it.</summary>
    public void Scanned(IReadOnlyList<(StorageKey Key, ulong Digest)> records)
    {
        foreach (var (key, digest) in records)
        {
            TreeOf(key.Token).Change(key.Token, digest);
            ScannedTo = key;
        }
        if (records.Count == 0) IsBuilt = true;
    }

    /// <summary>Skips the next record of the scan, which cannot be read: the trees are built without it.</summary>
    public void Skip(StorageKey key) => ScannedTo = key;

    /// <summary>Loads a leaf of a tree that was saved when the store was as it is now.</summary>
    public void Load(int partition, int leaf, ulong hash) => (_trees[partition] ??= NewTree()).Load(leaf, hash);

    public void Loaded() => IsBuilt = true;

    // Should two keys share a token, and the scan be between them, a leaf gets a wrong hash. Its keys are compared in vain then, and no harm is done.
    private bool IsScanned(Token token) => IsBuilt || (ScannedTo is { } to && token.CompareTo(to.Token) <= 0);

    private HashTree TreeOf(Token token) => _trees[_shape.PartitionOf(token)] ??= NewTree();

    private HashTree NewTree() => new(Depth, _partitionBits);
}
