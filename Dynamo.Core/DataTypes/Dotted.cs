using System.Collections.Immutable;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.DataTypes;

/// <summary>A part of a value, named by the dot of the write that made it.</summary>
internal interface IDotted
{
    Dot Dot { get; }
}

/// <summary>A part that says only that its write happened.</summary>
internal readonly record struct Mark(Dot Dot) : IDotted;

/// <summary>The dots that the two sides of a merge have seen, and the log that tells which dots are twins.</summary>
internal readonly record struct Pasts(CausalContext Mine, CausalContext Theirs, UpdateLog Updates)
{
    public Pasts Swapped => new(Theirs, Mine, Updates);
}

/// <summary>
/// The merge that all data types are made of: a part stays if both sides hold it, or if one side holds it and the other has not seen it. A part that the
/// other side has seen and does not hold was removed there.
/// </summary>
internal static class Dotted
{
    /// <summary>Merges two lists that are sorted by dot; so is the result.</summary>
    /// <param name="isTwinRemoved">For a part whose twin the other side has seen; null: <see cref="IsTwinRemoved"/>.</param>
    public static ImmutableArray<T> Join<T>(
        ImmutableArray<T> mine, ImmutableArray<T> theirs, Pasts pasts, Func<T, ImmutableArray<T>, Pasts, bool>? isTwinRemoved = null)
        where T : IDotted
    {
        var joined = ImmutableArray.CreateBuilder<T>(Math.Max(mine.Length, theirs.Length));
        for (int i = 0, j = 0; i < mine.Length || j < theirs.Length;)
        {
            var order = i == mine.Length ? 1 : j == theirs.Length ? -1 : mine[i].Dot.CompareTo(theirs[j].Dot);
            if (order == 0) joined.Add(mine[i]);
            else if (order < 0 && !IsRemoved(mine[i], theirs, pasts)) joined.Add(mine[i]);
            else if (order > 0 && !IsRemoved(theirs[j], mine, pasts.Swapped)) joined.Add(theirs[j]);
            if (order <= 0) i++;
            if (order >= 0) j++;
        }
        return joined.DrainToImmutable();

        bool IsRemoved(T part, ImmutableArray<T> others, Pasts seen) => seen.Theirs.Covers(part.Dot)
            || (seen.Updates.TwinIn(seen.Theirs, part.Dot) is not null && (isTwinRemoved ?? IsTwinRemoved)(part, others, seen));
    }

    // Not if the other side holds any twin: two sides that applied two updates in opposite orders would lose both.
    private static bool IsTwinRemoved<T>(T part, ImmutableArray<T> theirs, Pasts pasts)
        where T : IDotted => theirs.All(their => pasts.Updates.TwinIn(pasts.Mine, their.Dot) is null);
}
