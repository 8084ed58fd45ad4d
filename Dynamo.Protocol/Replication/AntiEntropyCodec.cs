using System.Collections.Immutable;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

internal static class AntiEntropyCodec
{
    public static void Write(ByteWriter to, TreeRoots m)
    {
        to.Node(m.From);
        to.Count(m.Epoch);
        to.Count(m.Roots.Length);
        foreach (var (partition, root) in m.Roots)
        {
            to.Count(partition);
            to.Fixed64(root);
        }
    }

    public static TreeRoots ReadRoots(ref ByteReader from)
    {
        var node = from.Node();
        var epoch = from.Count();
        var roots = from.List(9, static (ref item) => new PartitionRoot(item.Int(), item.Fixed64()));
        return new TreeRoots(node, epoch, roots);
    }

    public static void Write(ByteWriter to, SplitTreeRequest m)
    {
        to.Count(m.Partitions);
        to.Byte(m.Request switch { TreeRoots => 0, TreeNodes => 1, _ => 2 });
        if (m.Request is TreeRoots roots) Write(to, roots);
        else if (m.Request is TreeNodes nodes) Write(to, nodes);
        else Write(to, (LeafKeys)m.Request);
    }

    public static SplitTreeRequest ReadSplitRequest(ref ByteReader from) => new(from.Int(), from.Byte() switch
    {
        0 => ReadRoots(ref from),
        1 => ReadNodes(ref from),
        2 => ReadLeaves(ref from),
        _ => throw new MalformedBytesException("an unknown request about hash trees"),
    });

    public static void Write(ByteWriter to, TreeDifferences m)
    {
        to.Ints(m.Partitions);
        to.Ints(m.NotCompared);
    }

    public static TreeDifferences ReadDifferences(ref ByteReader from) => new(from.Ints(), from.Ints());

    public static void Write(ByteWriter to, TreeNodes m)
    {
        to.Count(m.Partition);
        to.Count(m.Level);
        to.Ints(m.Indexes);
    }

    public static TreeNodes ReadNodes(ref ByteReader from) => new(from.Int(), from.Int(), from.Ints());

    public static void Write(ByteWriter to, TreeHashes m)
    {
        to.Count(m.Hashes.Length);
        foreach (var hash in m.Hashes) to.Fixed64(hash);
    }

    public static TreeHashes ReadHashes(ref ByteReader from) => new(from.List(8, static (ref item) => item.Fixed64()));

    public static void Write(ByteWriter to, LeafKeys m)
    {
        to.FlaggedCount(m.Partition, m.After is not null);
        to.Ints(m.Leaves);
        if (m.After is { } after) to.Key(after);
    }

    public static LeafKeys ReadLeaves(ref ByteReader from) =>
        new(from.FlaggedCount(out var resumes), from.Ints()) { After = resumes ? from.Key() : null };

    public static void Write(ByteWriter to, KeyDigests m)
    {
        to.FlaggedCount(m.Leaves, m.CutAt is not null);
        Write(to, m.Keys);
        if (m.CutAt is { } cut) to.Key(cut);
    }

    public static void Write(ByteWriter to, ImmutableArray<KeyDigest> keys)
    {
        to.Count(keys.Length);
        foreach (var (key, digest) in keys)
        {
            to.Key(key);
            to.Fixed64(digest);
        }
    }

    public static KeyDigests ReadKeys(ref ByteReader from)
    {
        var leaves = from.FlaggedCount(out var isCut);
        return new KeyDigests(ReadDigests(ref from), leaves) { CutAt = isCut ? from.Key() : null };
    }

    public static ImmutableArray<KeyDigest> ReadDigests(ref ByteReader from) =>
        from.List(11, static (ref item) => new KeyDigest(item.Key(), item.Fixed64()));

    public static void Write(ByteWriter to, ExchangeReport m)
    {
        to.MaybeNode(m.Peer);
        to.Bool(m.IsBuilding);
        to.Count(m.KeysDiffering);
    }

    public static ExchangeReport ReadReport(ref ByteReader from) => new(from.MaybeNode(), from.Bool(), from.Count());
}
