using System.Numerics;

namespace Dynamo.Core.Quorum;

/// <summary>
/// An immutable set of one request's participants, by their places. A place is an index in
/// <see cref="RequestQuorum.Participants"/>, so it is below <see cref="RequestQuorum.MaxParticipants"/>.
/// The default value is the empty set, and no operation allocates.
/// </summary>
/// <param name="Bits">A bit for each place.</param>
internal readonly record struct PlaceSet(ulong Bits)
{
    public static PlaceSet Empty => default;

    public static PlaceSet All => new(ulong.MaxValue);

    public bool IsEmpty => Bits == 0;

    public int Count => BitOperations.PopCount(Bits);

    /// <summary>The lowest place. The set must not be empty.</summary>
    public int Min => BitOperations.TrailingZeroCount(Bits);

    public static PlaceSet Of(int place) => new(1UL << place);

    /// <summary>The places from 0 to <paramref name="count"/> - 1.</summary>
    public static PlaceSet Below(int count) => count == RequestQuorum.MaxParticipants ? All : new((1UL << count) - 1);

    public bool Contains(int place) => Overlaps(Of(place));

    public bool Overlaps(PlaceSet other) => (Bits & other.Bits) != 0;

    public PlaceSet With(int place) => Union(Of(place));

    public PlaceSet Without(int place) => Except(Of(place));

    public PlaceSet Union(PlaceSet other) => new(Bits | other.Bits);

    public PlaceSet Intersect(PlaceSet other) => new(Bits & other.Bits);

    public PlaceSet Except(PlaceSet other) => new(Bits & ~other.Bits);

    /// <summary>Lists the places in ascending order.</summary>
    public Enumerator GetEnumerator() => new(this);

    public override string ToString()
    {
        var places = new List<int>();
        foreach (var place in this) places.Add(place);
        return $"{{{string.Join(", ", places)}}}";
    }

    public struct Enumerator(PlaceSet places)
    {
        private PlaceSet _remaining = places;

        public int Current { get; private set; }

        public bool MoveNext()
        {
            if (_remaining.IsEmpty) return false;
            Current = _remaining.Min;
            _remaining = _remaining.Without(Current);
            return true;
        }
    }
}
