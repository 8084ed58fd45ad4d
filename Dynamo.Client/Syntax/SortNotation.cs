using System.Text;
using System.Text.Unicode;

namespace Dynamo.Client.Syntax;

/// <summary>How a command line or an HTTP request writes sort keys and bounds: as one text for each part of a tuple.</summary>
/// <param name="Types">Of each part; further parts are text. Several types make even one part a tuple.</param>
/// <param name="IsCommandLine">Refusals name flags, and not query parameters.</param>
internal sealed record SortNotation(IReadOnlyList<SortType> Types, bool IsCommandLine)
{
    public const string TypeField = "sort-type";
    private const int MaxShownChars = 100;

    public string NameOf(string field) => IsCommandLine ? $"--{field}" : $"'{field}'";

    public string OptionFor(SortType type) =>
        IsCommandLine ? $"--{TypeField} {SortSyntax.NameOf(type)}" : $"{TypeField}={SortSyntax.NameOf(type)}";

    /// <summary>The sort key of an item.</summary>
    /// <returns>Null: there are no parts, so the key is plain.</returns>
    /// <exception cref="DynamoBadRequestException">A part is empty, missing or not of its type.</exception>
    public DynamoSortKey? ItemOf(string field, IReadOnlyList<ReadOnlyMemory<byte>> parts)
    {
        RequireParts(field, parts.Count);
        return KeyOf(field, parts, Types);
    }

    /// <exception cref="DynamoBadRequestException">A type has no part.</exception>
    public void RequireParts(string field, int count)
    {
        if (Types.Count <= count) return;
        var fault = count == 0 ? "requires" : "is given more often than";
        throw Bad(TypeField, $"{NameOf(TypeField)} {fault} {NameOf(field)}");
    }

    /// <param name="collection">The key that the items share.</param>
    /// <param name="partsOf">The parts of the prefix or of a bound, by its name; none: it is not given.</param>
    /// <exception cref="DynamoBadRequestException">A part is invalid, or the bounds contradict each other.</exception>
    public DynamoQuery QueryOf(DynamoKey collection, Func<string, IReadOnlyList<ReadOnlyMemory<byte>>> partsOf)
    {
        var query = new DynamoQuery(collection)
        {
            Prefix = PrefixOf(partsOf("prefix")),
            From = KeyOf("from", partsOf("from"), Types),
            Above = PastTuples("above", partsOf("above")),
            To = PastTuples("to", partsOf("to")),
            Below = KeyOf("below", partsOf("below"), Types),
            BoundsAreText = Types is [SortType.Text or SortType.Hex],
            Notation = this,
        };
        _ = query.ToRange();
        return query;
    }

    private DynamoSortKey? PrefixOf(IReadOnlyList<ReadOnlyMemory<byte>> parts)
    {
        var last = parts.Count - 1;
        if (Types.ElementAtOrDefault(last) == SortType.Number)
            throw Bad("prefix", $"{NameOf("prefix")} does not apply to numbers: use {NameOf("from")} and {NameOf("below")}");
        // A time is stored as text in UTC, so 2030-01 selects a month. A time with a zone must be encoded.
        var isText = last >= 0 && BeginsStoredTime(parts[last].Span);
        var types = Types.Select((type, index) => type == SortType.Time && index == last && isText ? SortType.Text : type);
        return KeyOf("prefix", parts, [.. types]);
    }

    private static bool BeginsStoredTime(ReadOnlySpan<byte> text)
    {
        var shape = text.ToArray().Select(character => char.IsAsciiDigit((char)character) ? (byte)'0' : character);
        return "0000-00-00T00:00:00.0000000Z"u8.StartsWith([.. shape]);
    }

    // The first parts of a tuple stand for all tuples that begin with them. No key ends with the escape '!'.
    private DynamoSortKey? PastTuples(string field, IReadOnlyList<ReadOnlyMemory<byte>> parts)
    {
        if (KeyOf(field, parts, Types) is not { } key) return null;
        var mayHaveMoreParts = parts.Count < Types.Count || Types.ElementAtOrDefault(parts.Count - 1) is SortType.Number or SortType.Time;
        return mayHaveMoreParts ? new DynamoSortKey((byte[])[.. key.Bytes.Span, (byte)'!']) : key;
    }

    private DynamoSortKey? KeyOf(string field, IReadOnlyList<ReadOnlyMemory<byte>> texts, IReadOnlyList<SortType> types)
    {
        if (texts.Count == 0) return null;
        DynamoSortKey[] parts = [.. texts.Select((text, index) => Parse(field, text, types.ElementAtOrDefault(index)))];
        return parts is [var only] && types.Count < 2 ? only : DynamoSortKey.FromParts(parts);
    }

    private DynamoSortKey Parse(string field, ReadOnlyMemory<byte> bytes, SortType type)
    {
        var key = type == SortType.Text || bytes.IsEmpty ? new DynamoSortKey(bytes) : Encode(field, bytes.Span, type);
        if (!key.Bytes.IsEmpty) return key;
        throw Bad(field, $"{NameOf(field)} is empty: a sort key has at least 1 byte", "at least 1 byte");
    }

    private DynamoSortKey Encode(string field, ReadOnlySpan<byte> bytes, SortType type)
    {
        var text = Encoding.UTF8.GetString(bytes);
        if (Utf8.IsValid(bytes) && SortSyntax.Parse(text, type) is { } key) return key;
        var shown = text.Length > MaxShownChars ? $"{text[..MaxShownChars]}…" : text;
        var subject = IsCommandLine ? NameOf(field) : $"{field}:";
        var advice = !IsCommandLine && text.Contains(' ') ? " (in a URL, a plus sign is %2B)" : "";
        throw Bad(field, $"{subject} '{shown}' is not {SortSyntax.Expected(type)}{advice}", SortSyntax.Expected(type));
    }

    private static DynamoBadRequestException Bad(string field, string reason, string? limit = null) =>
        DynamoBadRequestException.Of(new(reason, field, limit));
}
