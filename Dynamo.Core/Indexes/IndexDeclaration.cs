using Dynamo.Core.Errors;

namespace Dynamo.Core.Indexes;

/// <summary>How the sort field of an index is ordered.</summary>
public enum IndexSortType
{
    /// <summary>By code point.</summary>
    Text,

    /// <summary>By value. The number may be in quotes.</summary>
    Number,

    /// <summary>An ISO 8601 date or time. One without an offset is in UTC.</summary>
    Time,
}

/// <summary>An index that the cluster keeps on a field of a bucket's JSON documents (docs/use/indexes.md).</summary>
/// <param name="Path">Field names, joined by dots: address.city. Each element of an array on the way gives a term.</param>
public sealed record IndexDeclaration(string Path)
{
    // The type "time" of stored declarations keeps the parser with which their entries were written.
    private const string HourOffsetsWord = "time2";

    /// <summary>Terms that differ only in case are equal.</summary>
    public bool IgnoresCase { get; init; }

    /// <summary>The field that orders a term's matches, and allows ranges; null: none.</summary>
    public string? SortPath { get; init; }

    /// <summary>The type of the field at <see cref="SortPath"/>. A declaration with a sort path must set it.</summary>
    public IndexSortType SortType
    {
        get => GivenSortType ?? IndexSortType.Text;
        init => GivenSortType = value;
    }

    /// <summary>Null: <see cref="SortType"/> was omitted. Equality treats that as text.</summary>
    private IndexSortType? GivenSortType { get; init; }

    /// <summary>Times may end like "+00", as PostgreSQL writes them. A generation keeps its parser.</summary>
    internal bool ReadsHourOffsets { get; init; }

    /// <summary>The words for <see cref="IndexSortType"/>, in its order.</summary>
    internal static string[] SortWords { get; } = ["text", "number", "time"];

    internal string SortWord => SortWords.ElementAtOrDefault((int)SortType) ?? $"{SortType}";

    private (string, bool, string?, IndexSortType, bool) Identity =>
        (Path, IgnoresCase, SortPath, SortType, ReadsHourOffsets);

    /// <summary>Whether both declare the same index.</summary>
    public bool Equals(IndexDeclaration? other) => other is not null && Identity == other.Identity;

    /// <inheritdoc/>
    public override int GetHashCode() => Identity.GetHashCode();

    /// <summary>The declaration in words.</summary>
    public override string ToString() =>
        Path + (IgnoresCase ? ", ignoring case" : "") + (SortPath is null ? "" : $", sorted by {SortPath} as {SortWord}");

    /// <summary>Null leaves the type unset, and an unknown word gives one that <see cref="Validate()"/> refuses.</summary>
    internal IndexDeclaration WithSortWord(string? word) => word is null ? this : this with { SortType = SortTypeOf(word) };

    /// <returns>Null: the index is dropped, or only a later release can read its declaration.</returns>
    internal static IndexDeclaration? Decode(string text) =>
        text.Split('\t') is [var path, ("exact" or "folded") and var terms, var sort, var type]
        && new IndexDeclaration(path)
        {
            IgnoresCase = terms == "folded",
            SortPath = sort == "" ? null : sort,
            SortType = type == HourOffsetsWord ? IndexSortType.Time : SortTypeOf(type),
            ReadsHourOffsets = type == HourOffsetsWord,
        } is var read && read.Validate() is null ? read : null;

    /// <summary>The permanent format of registers and backups.</summary>
    internal string Encode() =>
        string.Join('\t', Path, IgnoresCase ? "folded" : "exact", SortPath, ReadsHourOffsets ? HourOffsetsWord : SortWord);

    internal Violation? Validate()
    {
        const string types = "text, number or time";
        if (JsonFields.ValidatePath(Path, "path", "the path") is { } badPath) return badPath;
        if (!Enum.IsDefined(SortType)) return new($"the sort type must be {types}", "sortType", types);
        if (SortPath is null) return SortType == IndexSortType.Text ? null : new("a sort type needs a sort path", "sortPath");
        if (JsonFields.ValidatePath(SortPath, "sortPath", "the sort path") is { } badSortPath) return badSortPath;
        if (GivenSortType is not null) return null;
        return new(
            $"the sort path {SortPath} needs a sort type, because as text 10 sorts before 9: "
            + $"set --sort-type, sortType or SortType to {types}",
            "sortType", types);
    }

    private static IndexSortType SortTypeOf(string word) => (IndexSortType)Array.IndexOf(SortWords, word);
}
