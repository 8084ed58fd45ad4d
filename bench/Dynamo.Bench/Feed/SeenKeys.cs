using System.Globalization;
using Dynamo.Bench.Large;
using Dynamo.Client;

namespace Dynamo.Bench.Feed;

/// <summary>The distinct keys of a range of <see cref="DataSet.KeyOf"/> that a consumer has seen.</summary>
internal sealed class SeenKeys(int from, int to)
{
    private readonly bool[] _isSeen = new bool[to - from];
    private int _count;

    public bool HasAll => Volatile.Read(ref _count) == _isSeen.Length;

    /// <summary>The inverse of <see cref="DataSet.KeyOf"/>: the two factors multiply to 1, modulo 2^32.</summary>
    public static int NumberOf(DynamoKey key) =>
        (int)(uint.Parse(key.Bytes.Span["key-".Length..], NumberStyles.HexNumber) * 244002641);

    public void Add(DynamoChange change)
    {
        var index = NumberOf(change.Key) - from;
        if (index < 0 || index >= _isSeen.Length || _isSeen[index]) return;
        _isSeen[index] = true;
        Interlocked.Increment(ref _count);
    }
}
