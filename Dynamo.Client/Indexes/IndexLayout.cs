using Dynamo.Core.Indexes;
using Dynamo.Core.Ring;

namespace Dynamo.Client.Indexes;

/// <summary>The keys of one version of an index in one site. The layout is permanent (docs/internals/formats.md).</summary>
internal sealed class IndexLayout(string site, string source, string name, string version)
{
    private const int MaxSortBytes = FieldTerms.MaxSortBytes;

    // In a tuple, a part ends with a space, and a longer part continues with an exclamation mark or a higher byte.
    private const byte AtPart = (byte)' ', PastPart = (byte)'!';

    private static readonly DynamoSortKey UnreadableHash = HashOf(FieldTerms.UnreadableKey);

    // All records of a lookup have its term, which is then hashed once.
    private volatile Term? _lastTerm;

    public string Bucket { get; } = IndexBucket.Of(site);

    /// <summary>Starts every key of the index.</summary>
    public ReadOnlyMemory<byte> Prefix { get; } = DynamoSortKey.PrefixOfParts(source, name, version).Bytes;

    /// <summary>Starts the keys of all generations of the declared index with this name.</summary>
    public ReadOnlyMemory<byte> GenerationsPrefix =>
        DynamoSortKey.FromParts(source, name, $"{IndexGeneration.LabelStart}").Bytes;

    public DynamoKey Cursor => KeyOf(IndexBucket.CursorName);

    /// <summary>Has a value for one interval after an instance has begun a sweep.</summary>
    public DynamoKey SweepMarker => KeyOf("sweep");

    /// <summary>
    /// In an index by a function, the collection of the records that it cannot read. Terms are UTF-8, so none has
    /// this hash.
    /// </summary>
    public DynamoKey Unreadable => KeyOf(IndexBucket.HashOf([0xff]));

    public IndexLayout OfVersion(string other) => new(site, source, name, other);

    /// <summary>The value of a record's entries.</summary>
    public static DynamoSortKey ReferenceTo(DynamoKey record) =>
        new(record.Sort is { } sort ? SortKeyFormat.Join([record.Bytes, sort.Bytes]) : SortKeyFormat.Join([record.Bytes]));

    /// <summary>The reverse of <see cref="ReferenceTo"/>; null: the item is gone, or no index has written it.</summary>
    public DynamoKey? RecordOf(DynamoItem entry)
    {
        if (entry.Result.Values is not [var value, ..] || new DynamoSortKey(value) is var reference
            && !entry.Sort.Bytes.Span.EndsWith(DynamoSortKey.FromText(HashOf(reference)).Bytes.Span))
            return null;
        return Dereference(value.Span);
    }

    /// <summary>As <see cref="RecordOf"/>, without the check that an index has written the entry.</summary>
    public DynamoKey? Dereference(ReadOnlySpan<byte> reference) => SortKeyFormat.TrySplit(reference) switch
    {
        [[_, ..] key] => new DynamoKey(key, source),
        [[_, ..] key, [_, ..] sort] => new DynamoKey(key, source) { Sort = new DynamoSortKey(sort) },
        _ => default(DynamoKey?),
    };

    /// <exception cref="DynamoBadRequestException">The term is not valid Unicode, or its sort key is too long.</exception>
    public DynamoKey EntryOf(DynamoKey record, string term, DynamoSortKey sort) =>
        SortKeyFormat.EscapedLength(sort.Bytes.Span) is > MaxSortBytes and var bytes
            ? throw new DynamoBadRequestException($"the sort key of a term has {bytes} bytes; the limit is {MaxSortBytes}")
            : EntryIn(CollectionOf(term), record, sort);

    /// <summary>The record's entry in <see cref="Unreadable"/>.</summary>
    public DynamoKey UnreadableEntryOf(DynamoKey record) => EntryIn(Unreadable, record, sort: default);

    /// <summary>Turns the bounds on a term's sort keys into bounds on its entries.</summary>
    /// <exception cref="DynamoBadRequestException">The selection contradicts itself.</exception>
    public DynamoQuery QueryOf(string term, Func<DynamoQuery, DynamoQuery>? select)
    {
        var all = new DynamoQuery(CollectionOf(term));
        var asked = select?.Invoke(all) ?? all;
        _ = asked.ToRange();
        return all with
        {
            Prefix = Bound(asked.Prefix),
            From = Bound(asked.From, AtPart) ?? Bound(asked.Above, asked.Above == asked.Below ? AtPart : PastPart),
            Below = Bound(asked.Below, AtPart) ?? Bound(asked.To, PastPart),
            Descending = asked.Descending,
            Limit = asked.Limit,
            BoundsAreText = true,
        };
    }

    private static DynamoKey EntryIn(DynamoKey collection, DynamoKey record, DynamoSortKey sort)
    {
        var hash = DynamoSortKey.FromText(HashOf(ReferenceTo(record)));
        return collection with { Sort = new DynamoSortKey(SortKeyFormat.Join([sort.Bytes, hash.Bytes])) };
    }

    private static DynamoSortKey? Bound(DynamoSortKey? sort, params ReadOnlySpan<byte> end) => sort is { } given
        ? new DynamoSortKey((byte[])[.. DynamoSortKey.FromParts(given).Bytes.Span, .. end]) : default(DynamoSortKey?);

    private static string HashOf(DynamoSortKey bytes) => IndexBucket.HashOf(bytes.Bytes.Span);

    private DynamoKey CollectionOf(string term)
    {
        if (term == FieldTerms.UnreadableKey) return KeyOf(UnreadableHash);
        var last = _lastTerm;
        if (last?.Text != term) _lastTerm = last = new(term, KeyOf(HashOf(term)));
        return last.Collection;
    }

    private DynamoKey KeyOf(DynamoSortKey last) => new((byte[])[.. Prefix.Span, .. last.Bytes.Span], Bucket);

    private sealed record Term(string Text, DynamoKey Collection);
}
