using Dynamo.Core.Wire;

namespace Dynamo.Core.AntiEntropy;

/// <summary>The format of saved trees: only non-empty leaves, with the number of the last commit that they contain.</summary>
public static class ForestCodec
{
    public static byte[] Save(Forest forest, long commit)
    {
        // A buffer that doubled up to 10 MB would leave three times as much garbage.
        var to = new ByteWriter(Enumerable.Range(0, forest.PartitionCount).Sum(p => 16 + (11 * forest.Leaves(p).Count())));
        to.Count(commit);
        to.Count(forest.PartitionCount);
        for (var p = 0; p < forest.PartitionCount; p++)
        {
            var leaves = forest.Leaves(p).ToList();
            to.Count(leaves.Count);
            foreach (var (leaf, hash) in leaves)
            {
                to.Count(leaf);
                to.Fixed64(hash);
            }
        }
        return to.ToArray();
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
}
