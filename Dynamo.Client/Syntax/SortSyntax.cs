using System.Globalization;

namespace Dynamo.Client.Syntax;

/// <summary>The notation of a sort key on the command line, over HTTP or in an import file.</summary>
internal enum SortType
{
    Text,
    Hex,
    Number,
    Time,
}

/// <summary>How sort keys are parsed and printed. The encodings are those of <see cref="DynamoSortKey"/>.</summary>
internal static class SortSyntax
{
    /// <summary>The words for <see cref="SortType"/>, in its order.</summary>
    public static readonly string[] Names = ["text", "hex", "number", "time"];

    public static string NameOf(SortType type) => Names[(int)type];

    /// <returns>Null: no type has this name.</returns>
    public static SortType? TypeNamed(string name) => Array.IndexOf(Names, name) is >= 0 and var index ? (SortType)index : null;

    /// <returns>Null: the text is not of the type; see <see cref="Expected"/>.</returns>
    public static DynamoSortKey? Parse(string text, SortType type) => type switch
    {
        SortType.Hex => KeySyntax.FromHex(text) is { } bytes ? new DynamoSortKey(bytes) : default(DynamoSortKey?),
        SortType.Number => ParseNumber(text.Trim()),
        SortType.Time => ParseTime(text),
        _ => DynamoSortKey.FromText(text),
    };

    public static string Expected(SortType type) => type switch
    {
        SortType.Number => "a number such as -12.5 or 1E+20, with an exponent within ±499",
        SortType.Time => "a date or a time such as 2030-01-31 or 2030-01-31T09:30:00Z",
        _ => "hex",
    };

    /// <summary>The reverse of <see cref="Parse"/>.</summary>
    /// <returns>Null: the key is not of the type, or is text that cannot be passed as an argument.</returns>
    public static string? Format(DynamoSortKey key, SortType type)
    {
        var text = type == SortType.Number ? FormatNumber(key) : KeySyntax.Format(key.Bytes.Span, type == SortType.Hex);
        return text is not null && Parse(text, type) == key ? text : null;
    }

    /// <summary>Formats each part of a tuple. The parts beyond the types are text.</summary>
    /// <returns>Null: some part is not of its type.</returns>
    public static string[]? FormatParts(DynamoSortKey key, IReadOnlyList<SortType> types)
    {
        try
        {
            var parts = key.ToParts();
            string[] texts = [.. parts.Select((part, i) => Format(part, types.ElementAtOrDefault(i))).OfType<string>()];
            return texts.Length == parts.Count && DynamoSortKey.FromParts(parts) == key ? texts : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <summary>The key as text, with a space between the parts of a tuple.</summary>
    /// <returns>Null: it is not of the types.</returns>
    public static string? Decode(DynamoSortKey key, IReadOnlyList<SortType> types) =>
        (types.Count > 1 ? null : Format(key, types.ElementAtOrDefault(0)))
        ?? (FormatParts(key, types) is { } parts ? string.Join(' ', parts) : null);

    /// <summary>The key for a line of text: decoded if it is of the types, and otherwise in hex.</summary>
    public static string Show(DynamoSortKey key, IReadOnlyList<SortType> types) =>
        Decode(key, types) ?? KeySyntax.Format(key.Bytes.Span, asHex: true);

    // A time without a zone is in UTC.
    private static DynamoSortKey? ParseTime(string text) => TimeText.Parse(text) is { } time
        ? DynamoSortKey.FromTime(new DateTimeOffset(time, TimeSpan.Zero)) : default(DynamoSortKey?);

    private static DynamoSortKey? ParseNumber(string text)
    {
        try
        {
            return DynamoSortKey.ParseNumber(text);
        }
        catch (DynamoBadRequestException)
        {
            return null;
        }
    }

    // A number that a decimal would round stays in scientific notation.
    private static string? FormatNumber(DynamoSortKey key)
    {
        try
        {
            var exact = key.ToScientific();
            return decimal.TryParse(exact, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
                && DynamoSortKey.FromNumber(number) == key ? number.ToString(CultureInfo.InvariantCulture) : exact;
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
