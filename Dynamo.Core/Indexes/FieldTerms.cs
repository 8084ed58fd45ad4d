using System.Globalization;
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

    public static FieldTerm Of(IndexDeclaration index, string text)
    {
        if (index.IgnoresCase) text = CaseFolding.Fold(text);
        return new(SortKeyFormat.EncodeNumber(text) is { } number ? $"#{number}" : $"={text}", text);
    }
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

    private const int MaxDepth = 256;
    private static readonly JsonDocumentOptions Json = new() { MaxDepth = MaxDepth };

    private static readonly string[] TimeFormats = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd"];

    /// <summary>The value has terms beyond <see cref="Terms"/>.</summary>
    public bool HasMoreTerms { get; private init; }

    /// <summary>The value has a sort field, which <see cref="Sort"/> lacks.</summary>
    public bool HasUnreadableSort { get; private init; }

    public static FieldTerms Of(IndexDeclaration index, ReadOnlyMemory<byte> value, int maxTerms = MaxTerms)
    {
        var json = value.Span.StartsWith(Encoding.UTF8.Preamble) ? value[3..] : value;
        try
        {
            using var document = JsonDocument.Parse(json, Json);
            return document.RootElement.ValueKind is JsonValueKind.Object or JsonValueKind.Array
                ? Of(index, document.RootElement, maxTerms) : new([], Fault: "the value is no JSON object");
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return new([], Fault: IsTooDeep(json.Span)
                ? $"the value is nested deeper than {MaxDepth} levels" : "the value is not JSON in UTF-8");
        }
    }

    private static bool IsTooDeep(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth + 1 });
        try
        {
            while (reader.Read())
            {
                var opensLevel = reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray;
                if (opensLevel && reader.CurrentDepth == MaxDepth) return true;
            }
            return false;
        }
        catch (JsonException)
        {
            return false;
        }
    }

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

    public bool Has(FieldTerm asked) => Array.Exists(Terms, term => term == asked || term == asked with { Text = null });

    private static FieldTerms Of(IndexDeclaration index, JsonElement root, int maxTerms)
    {
        var fields = Find(root, index.Path).Take(maxTerms + 1).ToArray();
        FieldTerm[] terms =
        [
            .. from field in fields.Take(maxTerms)
               where field.ValueKind != JsonValueKind.Object
               let term = FieldTerm.Of(index, TextOf(field))
               select field.ValueKind == JsonValueKind.Number ? term with { Text = null } : term,
        ];
        var fault = fields.Length > maxTerms ? $"{index.Path} has more than {maxTerms} terms"
            : terms.Length < fields.Length ? $"{index.Path} is an object" : null;
        var found = new FieldTerms(terms, Fault: fault) { HasMoreTerms = fields.Length > maxTerms };
        if (terms.Length == 0 || index.SortPath is null
            || Find(root, index.SortPath).Take(2).ToArray() is not [_, ..] sorts)
            return found;
        if (sorts is not [{ ValueKind: not JsonValueKind.Object } only]
            || EncodeSort(index.SortType, TextOf(only), index.ReadsHourOffsets) is not { } sort)
            return found with { Fault = $"{index.SortPath} is not {Expected(index.SortType)}", HasUnreadableSort = true };
        return SortKeyFormat.Join([Encoding.UTF8.GetBytes(sort)]).Length > MaxSortBytes
            ? found with { Fault = $"{index.SortPath} is longer than {MaxSortBytes} bytes", HasUnreadableSort = true }
            : found with { Sort = sort };
    }

    private static string TextOf(JsonElement field) =>
        field.ValueKind == JsonValueKind.String ? field.GetString()! : field.GetRawText();

    // As in an import, a number selects one element of an array, and a field's own name may contain dots.
    private static IEnumerable<JsonElement> Find(JsonElement json, string path) => json.ValueKind switch
    {
        JsonValueKind.Null => [],
        JsonValueKind.Array when path.Split('.', 2) is var parts
            && int.TryParse(parts[0], NumberStyles.None, null, out var at) =>
            at < json.GetArrayLength() ? Find(json[at], parts is [_, var rest] ? rest : "") : [],
        JsonValueKind.Array => json.EnumerateArray().SelectMany(element => Find(element, path)),
        _ when path == "" => [json],
        JsonValueKind.Object when !path.Contains('.') => json.TryGetProperty(path, out var field) ? Find(field, "") : [],
        JsonValueKind.Object => Enumerable.Range(1, path.Length).Where(end => end == path.Length || path[end] == '.')
            .SelectMany(end =>
                json.TryGetProperty(path.AsSpan(0, end), out var child) ? Find(child, path[end..].TrimStart('.')) : []),
        _ => [],
    };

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
