using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Indexes;

/// <summary>A term of a declared index, from a document or a lookup.</summary>
/// <param name="Key">Names the term's entries. All spellings of a number share it, because a lookup has only text.</param>
/// <param name="Text">Null: the document has a JSON number, which equals each of its spellings.</param>
internal readonly record struct FieldTerm(string Key, string? Text)
{
    /// <summary>Other terms have the same key, such as the strings "1.1" and "1.10".</summary>
    public bool SharesKey => Key[0] == '#';

    public static FieldTerm Of(IndexDeclaration index, string text) => Of(text, index.IgnoresCase);

    public static FieldTerm Of(string text, bool ignoresCase)
    {
        if (ignoresCase) text = CaseFolding.Fold(text);
        return new(SortKeyFormat.EncodeNumber(text) is { } number ? $"#{number}" : $"={text}", text);
    }

    /// <param name="field">No object.</param>
    public static FieldTerm Of(JsonElement field, bool ignoresCase)
    {
        var term = Of(JsonFields.TextOf(field), ignoresCase);
        return field.ValueKind == JsonValueKind.Number ? term with { Text = null } : term;
    }

    /// <summary>Whether this term of a document is the one that a lookup asks for.</summary>
    public bool Is(FieldTerm asked) => this == asked || this == asked with { Text = null };
}

/// <summary>What a declared index finds in one value. Stored entries depend on these rules, so they never change.</summary>
/// <param name="Sort">The encoded sort key of all terms; empty: the value has none.</param>
/// <param name="Fault">Why the value, or a part of it, is unreadable. The other parts still count.</param>
internal sealed record FieldTerms(FieldTerm[] Terms, string Sort = "", string? Fault = null)
{
    /// <summary>The key of the term under which unreadable values are found.</summary>
    public const string UnreadableKey = "unreadable";

    /// <summary>A value has entries for only so many terms.</summary>
    public const int MaxTerms = 1000;

    /// <summary>As a part of a tuple.</summary>
    public const int MaxSortBytes = 512;

    private static readonly string[] TimeFormats = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd"];

    /// <summary>The value has terms beyond <see cref="Terms"/>.</summary>
    public bool HasMoreTerms { get; private init; }

    /// <summary>The value has a sort field, which <see cref="Sort"/> lacks.</summary>
    public bool HasUnreadableSort { get; private init; }

    public static FieldTerms Of(IndexDeclaration index, ReadOnlyMemory<byte> value, int maxTerms = MaxTerms) =>
        JsonFields.Read(
            value, (index, maxTerms), static (root, asked) => Of(asked.index, root, asked.maxTerms),
            static fault => new FieldTerms([], Fault: fault));

    /// <summary>Encodes a sort field or a bound.</summary>
    /// <param name="readsHourOffsets">See <see cref="IndexDeclaration.ReadsHourOffsets"/>. A bound always may.</param>
    /// <returns>Null: the text is not of the type.</returns>
    public static string? EncodeSort(IndexSortType type, string text, bool readsHourOffsets = true) => type switch
    {
        IndexSortType.Number => SortKeyFormat.EncodeNumber(text),
        IndexSortType.Time => ParseTime(text, readsHourOffsets) is { } time ? SortKeyFormat.EncodeTime(time) : null,
        _ => text,
    };

    public static string Expected(IndexSortType type) => type switch
    {
        IndexSortType.Number => "a number",
        IndexSortType.Time => "an ISO 8601 time, such as 2030-01-31T09:30:00Z",
        _ => "text",
    };

    public bool Has(FieldTerm asked) => Array.Exists(Terms, term => term.Is(asked));

    private static FieldTerms Of(IndexDeclaration index, JsonElement root, int maxTerms)
    {
        var fields = JsonFields.Find(root, index.Path, maxTerms + 1);
        var terms = new List<FieldTerm>(fields.Count);
        foreach (var field in CollectionsMarshal.AsSpan(fields)[..Math.Min(fields.Count, maxTerms)])
            if (field.ValueKind != JsonValueKind.Object) terms.Add(FieldTerm.Of(field, index.IgnoresCase));
        var fault = fields.Count > maxTerms ? $"{index.Path} has more than {maxTerms} terms"
            : terms.Count < fields.Count ? $"{index.Path} is an object" : null;
        var found = new FieldTerms([.. terms], Fault: fault) { HasMoreTerms = fields.Count > maxTerms };
        if (terms.Count == 0 || index.SortPath is null || JsonFields.Find(root, index.SortPath, max: 2) is not [_, ..] sorts)
            return found;
        if (sorts is not [{ ValueKind: not JsonValueKind.Object } only]
            || EncodeSort(index.SortType, JsonFields.TextOf(only), index.ReadsHourOffsets) is not { } sort)
            return found with { Fault = $"{index.SortPath} is not {Expected(index.SortType)}", HasUnreadableSort = true };
        return SortKeyFormat.EscapedLength(Encoding.UTF8.GetBytes(sort)) > MaxSortBytes
            ? found with { Fault = $"{index.SortPath} is longer than {MaxSortBytes} bytes", HasUnreadableSort = true }
            : found with { Sort = sort };
    }

    // Python and SQL put a space before the time, and Go and Java write nine digits of a second.
    private static DateTimeOffset? ParseTime(string text, bool readsHourOffsets)
    {
        const int dateLength = 10, secondsLength = 19, ticksLength = 27;
        if (text.Length > dateLength && text[dateLength] == ' ') text = $"{text[..dateLength]}T{text[(dateLength + 1)..]}";
        if (readsHourOffsets && text.Length > dateLength && text[^3] is '+' or '-') text += ":00";
        if (text.Length > ticksLength && text[secondsLength] == '.'
            && text[(secondsLength + 1)..ticksLength].All(char.IsAsciiDigit))
            text = text[..ticksLength] + string.Concat(text[ticksLength..].SkipWhile(char.IsAsciiDigit));
        return DateTimeOffset.TryParseExact(
            text.ToUpperInvariant(), TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal,
            out var time)
            ? time : null;
    }
}
