using System.Globalization;
using System.Text.RegularExpressions;

namespace Dynamo.Cli.Options;

/// <summary>Parses the usual notations of dates and times, independently of the machine's culture, zone and date.</summary>
/// <param name="Zone">The zone of times that name none; null: UTC.</param>
/// <param name="Format">
/// <see cref="DayFirst"/>, <see cref="MonthFirst"/>, a key of <see cref="UnixUnits"/> or a custom format of .NET; null:
/// any notation that has one reading.
/// </param>
internal sealed partial record TimeSyntax(ZoneRules? Zone = null, string? Format = null)
{
    public const string DayFirst = "dmy", MonthFirst = "mdy";
    private const DateTimeStyles Styles = DateTimeStyles.AdjustToUniversal | DateTimeStyles.AllowWhiteSpaces;

    /// <summary>The ticks of each unit of Unix time.</summary>
    private static readonly Dictionary<string, decimal> UnixUnits =
        new() { ["unix-s"] = 1e7m, ["unix-ms"] = 1e4m, ["unix-us"] = 10, ["unix-ns"] = 0.01m };

    private static readonly string[] CompactFormats = ["yyyyMMdd", "yyyyMMdd'T'HHmmss.FFFFFFFK"];

    public static TimeSyntax Default { get; } = new();

    /// <inheritdoc cref="CustomTimeFormat.FaultOf"/>
    public static string? FaultOf(string format) =>
        format is DayFirst or MonthFirst || UnixUnits.ContainsKey(format) ? null : CustomTimeFormat.FaultOf(format);

    /// <summary>The format of a number that is a Unix time from 1980 to 2100; null: it is none in any unit.</summary>
    public static string? UnixFormatOf(string text) => UnixUnits.Keys.FirstOrDefault(
        format => FromUnix(text, UnixUnits[format]) is { Year: >= 1980 and < 2100 });

    /// <summary>The text is a date such as 01/02/2030, whose order of day and month needs a format.</summary>
    public static bool HasOpenOrder(string text) => YearLast().IsMatch(text.Trim());

    /// <summary>A sort key holds seven digits of a second.</summary>
    public static bool LosesDigits(string text) => ExtraDigits().Match(text).ValueSpan.ContainsAnyExcept('0');

    /// <returns>Null: the text is no time, or names one that the zone skips.</returns>
    public DateTimeOffset? Parse(string text) => ParseWritten(text) switch
    {
        null => null,
        { Kind: DateTimeKind.Unspecified } local when Zone is { } zone => zone.InstantOf(local),
        { } utc => new DateTimeOffset(utc, TimeSpan.Zero),
    };

    /// <returns>The time in UTC if the text has a zone, and otherwise as written; null: the text is no time.</returns>
    public DateTime? ParseWritten(string text)
    {
        if (Format is not null && UnixUnits.TryGetValue(Format, out var unit)) return FromUnix(text, unit);
        var (culture, exact) = (CultureInfo.InvariantCulture, ExtraDigits().Replace(text.Trim(), ""));
        if (Format is not (null or DayFirst or MonthFirst))
            return DateTime.TryParseExact(exact, Format, culture, Styles, out var custom) ? custom : null;
        if (DateTime.TryParseExact(exact, CompactFormats, culture, Styles, out var compact)) return compact;
        var ordered = YearLast().Replace(exact, date => (Format, date.Groups["separator"].Value) switch
        {
            (MonthFirst, _) => date.Result("${year}-${first}-${second}"),
            (DayFirst, _) or (_, ".") => date.Result("${year}-${second}-${first}"),
            _ => "?",
        });
        // The parser would take a missing part of the date from today's.
        return WholeDate().IsMatch(ordered)
            && DateTime.TryParse(ordered.Replace("UTC", "Z", StringComparison.Ordinal), culture, Styles, out var time)
            ? time : null;
    }

    private static DateTime? FromUnix(string text, decimal ticksPerUnit) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var units) && Math.Abs(units) < 1e21m
        && DateTime.UnixEpoch.Ticks + Math.Floor(units * ticksPerUnit) is >= 0 and var ticks
        && ticks <= DateTime.MaxValue.Ticks
            ? new DateTime((long)ticks, DateTimeKind.Utc) : null;

    // These patterns take linear time, so they need no timeout.
    [GeneratedRegex(
        @"\A(?<first>[0-9]{1,2})(?<separator>[-/.])(?<second>[0-9]{1,2})\k<separator>(?<year>[0-9]{4})\b",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex YearLast();

    [GeneratedRegex(
        @"\A([0-9]{4}([-/.][0-9]{1,2}[-/.][0-9]|-[0-9]{2}\z)|[A-Za-z0-9, -]{0,16}[A-Za-z]{3}[A-Za-z0-9,. -]{1,16}[0-9]{4}\b)",
        RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex WholeDate();

    [GeneratedRegex(@"(?<=:[0-9]{2}[.,][0-9]{7})[0-9]+", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex ExtraDigits();
}
