using System.Collections.Immutable;
using System.Numerics;
using Dynamo.Core.AntiEntropy;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Links;

/// <summary>Tokens in which this data centre holds records that the peer may lack.</summary>
/// <param name="IsEmptyThere">The peer has no record in the range, so nothing needs to be offered first.</param>
internal readonly record struct DifferingRange(Token First, Token Last, bool IsEmptyThere);

/// <summary>
/// Finds where one partition's hash tree has records that a peer's lacks. Unlike <see cref="AntiEntropy.TreeWalk"/>, it
/// works in one direction and ends in token ranges, which stream without a round trip for each few leaves.
/// </summary>
internal sealed class TreeDescent(int partition, int partitions)
{
    private readonly int _partitionBits = BitOperations.Log2((uint)partitions);
    private readonly Queue<(int Level, ImmutableArray<int> Nodes)> _open = new([(0, [0])]);
    private readonly List<DifferingRange> _ranges = [];

    /// <summary>The tree nodes whose children to compare; null: <see cref="Ranges"/> is complete.</summary>
    public (int Level, ImmutableArray<int> Nodes)? Next => _open.TryPeek(out var next) ? next : null;

    public void Compare(ImmutableArray<ulong> ours, ImmutableArray<ulong> theirs)
    {
        var ((level, nodes), deeper) = (_open.Dequeue(), new List<int>());
        if (ours.Length != nodes.Length * HashTree.Fanout || theirs.Length != ours.Length)
            throw new LinkException("hash trees are being built");
        var shift = 64 - _partitionBits - (4 * ++level);
        for (var i = 0; i < ours.Length; i++)
        {
            if (ours[i] == 0 || ours[i] == theirs[i]) continue;
            var child = (nodes[i / HashTree.Fanout] * HashTree.Fanout) + (i % HashTree.Fanout);
            var first = (((ulong)partition << (4 * level)) + (ulong)child) << shift;
            if (theirs[i] != 0 && level < Forest.DepthFor(_partitionBits)) deeper.Add(child);
            else _ranges.Add(new(new Token(first), new Token(first + ((1UL << shift) - 1)), theirs[i] == 0));
        }
        foreach (var chunk in deeper.Chunk(TreeWalk.NodesPerQuestion)) _open.Enqueue((level, [.. chunk]));
    }

    /// <summary>In token order, with adjacent ranges joined.</summary>
    public List<DifferingRange> Ranges()
    {
        var joined = new List<DifferingRange>();
        foreach (var range in _ranges.OrderBy(range => range.First))
        {
            if (joined is [.., var last] && last.Last.Value + 1 == range.First.Value
                && last.IsEmptyThere == range.IsEmptyThere)
                joined[^1] = last with { Last = range.Last };
            else joined.Add(range);
        }
        return joined;
    }

    /// <summary>A set's clock and dots. A digest could not tell the peer which side is behind.</summary>
    public static VersionSet OfferOf(VersionSet set) =>
        new(set.Clock, [.. set.Siblings.Select(sibling => new Sibling(sibling.Dot, default, IsTombstone: true, 0, 0))]);

    /// <summary>The offered set would neither add a write nor replace one.</summary>
    public static bool Has(VersionSet held, VersionSet offer) =>
        held.Clock.Covers(offer.Clock) && held.Siblings.All(s => offer.Has(s.Dot) || !offer.Clock.Covers(s.Dot));
}
