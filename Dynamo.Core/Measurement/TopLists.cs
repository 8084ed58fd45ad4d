using System.Collections.Immutable;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Measurement;

internal readonly record struct Ranked<T>(T Item, long Value);

/// <summary>The result of a <see cref="TopSketch"/>, or of several.</summary>
/// <param name="Bytes">Of the values that were read and written.</param>
/// <param name="Sizes">Bytes of a record's values together.</param>
/// <param name="Credentials">Requests, with the refused ones.</param>
/// <param name="Refusals">By credential.</param>
internal sealed record TopLists(
    ImmutableArray<Ranked<StorageKey>> Requests, ImmutableArray<Ranked<StorageKey>> Bytes,
    ImmutableArray<Ranked<StorageKey>> Sizes, ImmutableArray<Ranked<StorageKey>> Siblings,
    ImmutableArray<Ranked<string>> Buckets, ImmutableArray<Ranked<string>> Credentials,
    ImmutableArray<Ranked<string>> Refusals)
{
    /// <summary>Four lists of the longest keys fit the smallest frame.</summary>
    public const int MaxRows = 50;

    /// <summary>Combines the lists of several periods or nodes. The highest value comes first.</summary>
    public static TopLists Merge(IReadOnlyCollection<TopLists> parts, int rows)
    {
        return new(
            Top(p => p.Requests, Sum), Top(p => p.Bytes, Sum), Top(p => p.Sizes, Math.Max), Top(p => p.Siblings, Math.Max),
            Top(p => p.Buckets, Sum), Top(p => p.Credentials, Sum), Top(p => p.Refusals, Sum));

        static long Sum(long a, long b) => a + b;

        ImmutableArray<Ranked<T>> Top<T>(Func<TopLists, IEnumerable<Ranked<T>>> list, Func<long, long, long> combine)
            where T : notnull =>
        [
            .. parts.SelectMany(list).AggregateBy(row => row.Item, 0L, (value, row) => combine(value, row.Value))
                .OrderByDescending(row => row.Value).Take(rows).Select(row => new Ranked<T>(row.Key, row.Value)),
        ];
    }
}
