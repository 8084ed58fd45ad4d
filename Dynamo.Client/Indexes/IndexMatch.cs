using Dynamo.Client.Typed;

namespace Dynamo.Client.Indexes;

/// <summary>A key or item that a lookup has found, as it was read during the lookup.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
public sealed class IndexMatch<T>
{
    private readonly VersionedChange<T> _record;

    internal IndexMatch(VersionedChange<T> record) => _record = record;

    /// <inheritdoc cref="VersionedChange{T}.Key"/>
    public string Key => _record.Key;

    /// <inheritdoc cref="VersionedChange{T}.Sort"/>
    public DynamoSortKey? Sort => _record.Sort;

    /// <summary>The value, or what the resolver made of the siblings.</summary>
    /// <exception cref="DynamoException">The <see cref="Error"/>, if there is one.</exception>
    public T Value => _record.Value!;

    /// <summary>Set if a sibling has the term, but the siblings cannot be decoded or resolved.</summary>
    public DynamoException? Error => _record.Error;

    /// <inheritdoc cref="VersionedChange{T}.Context"/>
    public DynamoContext Context => _record.Context;

    /// <inheritdoc cref="IndexPage{T}.MayBeStale"/>
    public bool MayBeStale { get; private init; }

    internal IndexMatch<T> Marked(bool mayBeStale) => mayBeStale ? new(_record) { MayBeStale = true } : this;
}

/// <summary>One page of a lookup. It may be short or empty before the end.</summary>
/// <param name="Matches">In the order of their terms' sort keys.</param>
/// <param name="Next">The token of the next page; null: this is the last one.</param>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed record IndexPage<T>(IReadOnlyList<IndexMatch<T>> Matches, string? Next)
{
    /// <summary>
    /// The lookup may miss old writes: the index is behind or cannot read some record, and the lookup allows that, or
    /// the index's state could not be read.
    /// </summary>
    public bool MayBeStale { get; init; }

    /// <inheritdoc cref="QueryPage.Examined"/>
    public long Examined { get; init; }
}

/// <summary>The result of a sweep.</summary>
/// <param name="Kept">The entries that match their records, or whose records cannot be judged.</param>
/// <param name="Deleted">The entries that no longer matched.</param>
public sealed record IndexSweep(long Kept, long Deleted);
