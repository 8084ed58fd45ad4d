using System.Globalization;
using Dynamo.Client;

namespace Dynamo.Cli.Options;

/// <summary>The notation of a sort key on the command line or in an import file.</summary>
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
    // A time of day needs a zone, or the sort key would depend on the machine.
    private static readonly string[] TimeFormats =
    [
        "yyyy-MM-dd",
        .. from separator in (string[])["'T'", " "]
           from time in (string[])["HH:mm", "HH:mm:ss.FFFFFFF"]
           from zone in (string[])["'Z'", "zzz", "zz"]
           select $"yyyy-MM-dd{separator}{time}{zone}",
    ];

    /// <returns>Null: the text is not of the type; see <see cref="Expected"/>.</returns>
    public static DynamoSortKey? Parse(string text, SortType type) => type switch
    {
        SortType.Hex => KeySyntax.FromHex(text) is { } bytes ? new DynamoSortKey(bytes) : default(DynamoSortKey?),
        SortType.Number => ParseNumber(text.Trim()),
        SortType.Time => DateTimeOffset.TryParseExact(
            text.Trim(), TimeFormats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? DynamoSortKey.FromTime(time) : default(DynamoSortKey?),
        _ => DynamoSortKey.FromText(text),
    };

    public static string Expected(SortType type) => type switch
    {
        SortType.Number => "a number such as -12.5 or 1E+20, with an exponent within ±499",
        SortType.Time => "a date or a time with a zone, such as 2030-01-31 or 2030-01-31T09:30:00Z",
        _ => "hex",
    };

    /// <summary>The reverse of <see cref="Parse"/>.</summary>
    /// <returns>Null: the key is not of the type, or is text that cannot be passed as an argument.</returns>
    public static string? Format(DynamoSortKey key, SortType type)
    {
        var text = type == SortType.Number ? FormatNumber(key) : KeySyntax.Format(key.Bytes.Span, type == SortType.Hex);
        return text is not null && Parse(text, type) == key ? text : null;
    }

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
