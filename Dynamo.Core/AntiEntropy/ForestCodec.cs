using Dynamo.Core.Wire;

namespace Dynamo.Core.AntiEntropy;

/// <summary>The format of saved trees: only non-empty leaves, with the number of the last commit that they contain.</summary>
internal static class ForestCodec
{
    public static byte[] Save(Forest forest, long commit)
    {
        var to = new ByteWriter(SizeOf(forest, commit));
        Write(to, forest, commit);
        return to.ToArray();
    }

    internal static int SizeOf(Forest forest, long commit) =>
        VarintBytes(commit) + VarintBytes(forest.PartitionCount) + Enumerable.Range(0, forest.PartitionCount).Sum(p =>
            VarintBytes(forest.Leaves(p).Count()) + forest.Leaves(p).Sum(l => VarintBytes(l.Leaf) + sizeof(ulong)));

    internal static void Write(ByteWriter to, Forest forest, long commit)
    {
        to.Count(commit);
        to.Count(forest.PartitionCount);
        for (var p = 0; p < forest.PartitionCount; p++)
        {
            to.Count(forest.Leaves(p).Count());
            foreach (var (leaf, hash) in forest.Leaves(p))
            {
                to.Count(leaf);
                to.Fixed64(hash);
            }
        }
    }

    /// <returns>Null when the saved trees do not match the store: they must be rebuilt.</returns>
    public static Forest? Load(byte[]? saved, int partitions, long commit)
    {
        if (saved is null) return null;
        var forest = new Forest(partitions);
        var leafCount = 1 << (4 * forest.Depth);
        try
        {
            var from = new ByteReader(saved);
            if (from.Count() != commit || from.Count() != partitions) return null;
            for (var p = 0; p < partitions; p++)
            {
                for (var held = from.ListLength(9); held > 0; held--)
                {
                    var leaf = from.Count();
                    if (leaf >= leafCount) throw new MalformedBytesException($"a leaf {leaf} of {leafCount}");
                    forest.Load(p, (int)leaf, from.Fixed64());
                }
            }
            from.End();
        }
        catch (MalformedBytesException)
        {
            return null;
        }
        forest.Loaded();
        return forest;
    }

    private static int VarintBytes(long number) => ((int)long.Log2(number) / 7) + 1;
}
