using System.Globalization;
using System.Text.RegularExpressions;

namespace Dynamo.Client.Syntax;

/// <summary>Parses the usual notations of dates and times, independently of the machine's culture, zone and date.</summary>
internal static partial class TimeText
{
    public const string DayFirst = "dmy", MonthFirst = "mdy";
    private const DateTimeStyles Styles = DateTimeStyles.AdjustToUniversal | DateTimeStyles.AllowWhiteSpaces;

    private static readonly string[] CompactFormats = ["yyyyMMdd", "yyyyMMdd'T'HHmmss.FFFFFFFK"];

    /// <summary>The text is a date such as 01/02/2030, whose order of day and month needs a format.</summary>
    public static bool HasOpenOrder(string text) => YearLast().IsMatch(text.Trim());

    /// <summary>A sort key holds seven digits of a second.</summary>
    public static bool LosesDigits(string text) => ExtraDigits().Match(text).ValueSpan.ContainsAnyExcept('0');

    /// <param name="text">The date or time.</param>
    /// <param name="format">
    /// <see cref="DayFirst"/>, <see cref="MonthFirst"/> or a custom format of .NET; null: any notation that has one reading.
    /// </param>
    /// <returns>The time in UTC if the text has a zone, and otherwise as written; null: the text is no time.</returns>
    public static DateTime? Parse(string text, string? format = null)
    {
        var (culture, exact) = (CultureInfo.InvariantCulture, ExtraDigits().Replace(text.Trim(), ""));
        if (format is not (null or DayFirst or MonthFirst))
            return DateTime.TryParseExact(exact, format, culture, Styles, out var custom) ? custom : null;
        if (DateTime.TryParseExact(exact, CompactFormats, culture, Styles, out var compact)) return compact;
        var ordered = YearLast().Replace(exact, date => (format, date.Groups["separator"].Value) switch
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
