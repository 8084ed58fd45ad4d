using Dynamo.Core.Wire;

namespace Dynamo.Storage.Memory;

/// <param name="Block">The block's number, from 1: the default value is no place.</param>
/// <param name="At">Bytes from the beginning of the block.</param>
internal readonly record struct Place(int Block, int At)
{
    public bool IsNone => Block == 0;
}

/// <summary>As many blocks as the records take. Not thread-safe.</summary>
internal sealed class Blocks
{
    private readonly List<Block?> _all = [null];
    private readonly Stack<int> _unused = [];
    private readonly Queue<int> _sparse = [];
    private int _filling;

    public Blocks()
    {
    }

    private Blocks(IEnumerable<Block?> frozen) => _all = [.. frozen];

    public long Bytes => (long)(_all.Count - 1 - _unused.Count) * Block.Size;

    public Block this[int number] => _all[number]!;

    public ReadOnlySpan<byte> KeyAt(Place place) => ByteReader.OfLent(this[place.Block].SpanAt(place.At)).BytesInPlace();

    /// <summary>A block of which half is empty. It is left to the caller, who moves the rest elsewhere and drops it.</summary>
    public int? TakeSparse() => _sparse.TryDequeue(out var number) ? number : null;

    public Place Add(ulong token, ulong digest, ReadOnlySpan<byte> content)
    {
        if (_filling > 0)
        {
            if (this[_filling].TryAdd(token, digest, content) is { } at) return new Place(_filling, at);
            if (this[_filling].IsSparse) _sparse.Enqueue(_filling);
        }
        if (!_unused.TryPop(out _filling))
        {
            _filling = _all.Count;
            _all.Add(null);
        }
        var block = _all[_filling] = new Block();
        return new Place(_filling, block.TryAdd(token, digest, content) ?? throw new ArgumentException("larger than a block", nameof(content)));
    }

    public void Free(Place place)
    {
        var block = this[place.Block];
        var wasSparse = block.IsSparse;
        block.Free(place.At);
        if (!wasSparse && block.IsSparse && place.Block != _filling) _sparse.Enqueue(place.Block);
    }

    public void Drop(int number)
    {
        _all[number] = null;
        _unused.Push(number);
    }

    /// <summary>The blocks as they are now, for reading: none of them changes any more.</summary>
    public Blocks Frozen()
    {
        foreach (var block in _all) block?.Freeze();
        return new Blocks(_all);
    }
}
