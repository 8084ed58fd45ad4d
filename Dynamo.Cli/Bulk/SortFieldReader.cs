using System.Text.Json;
using System.Text.RegularExpressions;
using Dynamo.Cli.Options;
using Dynamo.Client;
using Dynamo.Client.Syntax;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Bulk;

/// <summary>Reads one sort field of each record of a file, and reports once what it had to assume.</summary>
internal sealed partial class SortFieldReader(SortField sort, Action<string> warn)
{
    private static readonly TimeSyntax MongoDates = new(Format: "unix-ms");

    private readonly HashSet<string> _reported = [];
    private SortType? _firstType;
    private string? _firstText;
    private string? _unixFormat;

    public string Path => sort.Path;

    /// <param name="mayGroupByPoints">The file's delimiter suggests a locale with decimal commas.</param>
    /// <exception cref="BadRecordException">The cell is not of the type.</exception>
    public DynamoSortKey OfCell(string cell, bool mayGroupByPoints)
    {
        if (sort is { Type: SortType.Number, DecimalSeparator: null } && mayGroupByPoints && Thousands().IsMatch(cell))
            Report(cell, "is read as a fraction; if the point groups thousands, pass --decimal-separator ,");
        return sort.Type is { } type ? Parse(cell, type) : Text(cell);
    }

    /// <param name="descriptor">The attribute's type if the record is a DynamoDB item, such as N.</param>
    /// <exception cref="BadRecordException">The field is missing, or not of the type.</exception>
    public DynamoSortKey OfJson(JsonElement record, string? descriptor)
    {
        var text = JsonKey.Of(record, Path);
        var own = descriptor == "N" ? SortType.Number : TypeOf(FieldPath.Get(record, Path));
        if (sort.Type is null && descriptor == "B") return new DynamoSortKey(JsonValues.Base64(text, "the sort key"));
        if (sort.Type is null && own != (_firstType ??= own))
            Report(text, "has another JSON type than in the first record, so it sorts apart; pass --sort-type");
        return (own, sort.Type ?? own) switch
        {
            // MongoDB writes a date as ISO 8601, or as milliseconds since 1970.
            (SortType.Time, SortType.Time) when MongoDates.Parse(text) is { } time => DynamoSortKey.FromTime(time),
            (SortType.Number, SortType.Number) => Require(text, SortType.Number, SortSyntax.Parse(text, SortType.Number)),
            (_, SortType.Text) when sort.Type is null && descriptor is null => Text(text),
            (_, var type) => Parse(text, type),
        };
    }

    private static SortType TypeOf(JsonElement json) => json.ValueKind switch
    {
        JsonValueKind.Number => SortType.Number,
        JsonValueKind.Object => json.EnumerateObject().First().Name switch
        {
            "$numberInt" or "$numberLong" or "$numberDouble" or "$numberDecimal" => SortType.Number,
            "$date" => SortType.Time,
            _ => SortType.Text,
        },
        _ => SortType.Text,
    };

    private static string Shown(string text) => text.Length > 50 ? $"{text[..50]}…" : text;

    // Text misorders times by their offsets, fractions, padding and AM or PM, so only plain dates may stay text.
    private static bool IsTimeButNoPlainDate(string text) => !PlainDate().IsMatch(text) && !IsNumber(text)
        && (TimeText.HasOpenOrder(text) || OtherTime().IsMatch(text) || TimeText.Parse(text) is not null);

    private static bool IsNumber(string text) => SortKeyFormat.EncodeNumber(text.Trim()) is not null;

    /// <exception cref="InvalidDataException">The field is a time, or the file's first one is a number.</exception>
    private DynamoSortKey Text(string text)
    {
        // Its record is rejected, so it tells nothing about the column.
        if (text == "") return DynamoSortKey.FromText(text);
        var isFirst = _firstText is null && _firstType is null or SortType.Text;
        // Numbers that are padded with zeros are in order as text too.
        if (isFirst && IsNumber(text) && !ZeroPadded().IsMatch(text)) throw NeedsType(text, SortType.Number);
        if (IsTimeButNoPlainDate(text))
        {
            // A title such as "May 2020" among other text must not stop the import halfway.
            if (isFirst || PlainDate().IsMatch(_firstText ?? "") || text.Contains(':')) throw NeedsType(text, SortType.Time);
            Report(text, "looks like a time, but is sorted as text like the records before it");
        }
        if ((_firstText ??= text).Length != text.Length && _reported.Count == 0 && IsNumber(_firstText) && IsNumber(text))
            Report(text, "is sorted as text, so 10 comes before 9; to sort by value, pass --sort-type number");
        return DynamoSortKey.FromText(text);
    }

    private InvalidDataException NeedsType(string text, SortType type)
    {
        var name = SortSyntax.NameOf(type);
        return new($"the sort field \"{Path}\", '{Shown(text)}', looks like a {name}, which text would put out of order: "
            + $"pass --sort-type {name} or --sort-type text (in a tuple, one for each --sort)");
    }

    private DynamoSortKey Parse(string text, SortType type) => Require(text, type, type switch
    {
        SortType.Time => Time(text) is { } time ? DynamoSortKey.FromTime(time) : default(DynamoSortKey?),
        SortType.Number => SortSyntax.Parse(WithoutGroups(text), type),
        _ => SortSyntax.Parse(text, type),
    });

    private DynamoSortKey Require(string text, SortType type, DynamoSortKey? key) => key ?? throw new BadRecordException(
        $"the sort field \"{Path}\" must be {SortSyntax.Expected(type)} (got '{Shown(text)}'){AdviceFor(text, type)}");

    private string AdviceFor(string text, SortType type) => type switch
    {
        SortType.Number when sort.DecimalSeparator is null && text.Contains(',') => ": pass --decimal-separator , or .",
        SortType.Time when sort.Times.ParseWritten(text) is not null => ": that time does not exist in --time-zone",
        SortType.Time when sort.Times.Format is { } format => $": it does not fit --time-format {format}",
        SortType.Time when TimeText.HasOpenOrder(text) => ": pass --time-format dmy or mdy",
        SortType.Time => ": for another notation, pass --time-format",
        _ => "",
    };

    /// <returns>Empty if a separator is misplaced.</returns>
    private string WithoutGroups(string number)
    {
        if (sort.DecimalSeparator is not { } point) return number;
        var parts = number.Trim().Split(point);
        if (Grouped().IsMatch(parts[0])) parts[0] = string.Concat(parts[0].Where(c => c == '-' || char.IsAsciiDigit(c)));
        return parts.Any(part => part.Contains('.')) ? "" : string.Join('.', parts);
    }

    private DateTimeOffset? Time(string text)
    {
        var times = sort.Times;
        if (times.ParseWritten(text) is not { } written)
        {
            // The first number decides the unit for the whole file.
            if (times.Format is not null || TimeSyntax.UnixFormatOf(text) is not { } unit || unit != (_unixFormat ??= unit))
                return null;
            Report(text, $"is read as Unix time, as with --time-format {unit}");
            return new TimeSyntax(Format: unit).Parse(text);
        }
        if (TimeText.LosesDigits(text)) Report(text, "is cut to 7 digits of a second");
        if (written is { Kind: DateTimeKind.Unspecified, TimeOfDay.Ticks: > 0 } && times.Zone is null)
            Report(text, "has no zone and is read as UTC; for another zone, pass --time-zone");
        if (written.Kind == DateTimeKind.Unspecified && times.Zone?.Repeats(written) is true)
            Report(text, "occurs twice in --time-zone, and is read as the later of the two");
        return times.Parse(text);
    }

    private void Report(string text, string assumption)
    {
        if (_reported.Add(assumption)) warn($"the sort field \"{Path}\", '{Shown(text)}', {assumption}");
    }

    // These patterns take linear time, so they need no timeout.
    [GeneratedRegex(@"\A0[0-9]", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex ZeroPadded();

    [GeneratedRegex(@"\A[0-9]{4}-[0-9]{2}(-[0-9]{2})?\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex PlainDate();

    // Times that need --time-format: 2030-01-31 09:30 EST, 1/31/30, 31-Jan-30, Thu Jan 31 and 9:30 AM.
    [GeneratedRegex(
        """
        \A\s*( [0-9]{1,4}([-/.][0-9]{1,4}){2}[\ T_,]+[0-9]{1,2}:[0-9]{2}
        | ([0-9]{1,2}/[0-9]{1,2}/|[0-9]{2}\.[0-9]{2}\.)[0-9]{2}\s*\z
        | [0-9]{1,2}[-/][A-Za-z]{3}[-/][0-9]{2}
        | (Mon|Tue|Wed|Thu|Fri|Sat|Sun),?\ [A-Z][a-z]{2}\ {1,2}[0-9]
        | [0-9]{1,2}(:[0-9]{2}){1,2}\ ?[AaPp][Mm]\s*\z )
        """,
        RegexOptions.ExplicitCapture | RegexOptions.IgnorePatternWhitespace, Timeout.Infinite)]
    private static partial Regex OtherTime();

    [GeneratedRegex(@"\A\s*-?[1-9][0-9]{0,2}\.[0-9]{3}\s*\z", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex Thousands();

    [GeneratedRegex(@"\A[+-]?[1-9][0-9]{0,2}([.,'’\s][0-9]{3})+\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Grouped();
}
