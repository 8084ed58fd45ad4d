using System.Globalization;
using Dynamo.Client;
using Dynamo.Client.Syntax;

namespace Dynamo.Cli.Options;

/// <summary>Parses the times of an import file, in the zone and the format that its options name.</summary>
/// <param name="Zone">The zone of times that name none; null: UTC.</param>
/// <param name="Format">A key of <see cref="UnixUnits"/>, or a format of <see cref="TimeText.Parse"/>.</param>
internal sealed record TimeSyntax(ZoneRules? Zone = null, string? Format = null)
{
    /// <summary>The ticks of each unit of Unix time.</summary>
    private static readonly Dictionary<string, decimal> UnixUnits =
        new() { ["unix-s"] = 1e7m, ["unix-ms"] = 1e4m, ["unix-us"] = 10, ["unix-ns"] = 0.01m };

    public static TimeSyntax Default { get; } = new();

    /// <inheritdoc cref="CustomTimeFormat.FaultOf"/>
    public static string? FaultOf(string format) =>
        format is TimeText.DayFirst or TimeText.MonthFirst || UnixUnits.ContainsKey(format)
            ? null : CustomTimeFormat.FaultOf(format);

    /// <summary>The format of a number that is a Unix time from 1980 to 2100; null: it is none in any unit.</summary>
    public static string? UnixFormatOf(string text) => UnixUnits.Keys.FirstOrDefault(
        format => FromUnix(text, UnixUnits[format]) is { Year: >= 1980 and < 2100 });

    /// <returns>Null: the text is no time, or names one that the zone skips.</returns>
    public DateTimeOffset? Parse(string text) => ParseWritten(text) switch
    {
        null => null,
        { Kind: DateTimeKind.Unspecified } local when Zone is { } zone => zone.InstantOf(local),
        { } utc => new DateTimeOffset(utc, TimeSpan.Zero),
    };

    /// <returns>The time in UTC if the text has a zone, and otherwise as written; null: the text is no time.</returns>
    public DateTime? ParseWritten(string text) => Format is not null && UnixUnits.TryGetValue(Format, out var unit)
        ? FromUnix(text, unit) : TimeText.Parse(text, Format);

    private static DateTime? FromUnix(string text, decimal ticksPerUnit) =>
        decimal.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var units) && Math.Abs(units) < 1e21m
        && DateTime.UnixEpoch.Ticks + Math.Floor(units * ticksPerUnit) is >= 0 and var ticks
        && ticks <= DateTime.MaxValue.Ticks
            ? new DateTime((long)ticks, DateTimeKind.Utc) : null;
}
