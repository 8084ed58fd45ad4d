using System.Globalization;
using System.Text.Json;
using Dynamo.Cli.Options;
using Dynamo.Client;

namespace Dynamo.Cli.Bulk;

/// <summary>The column or JSON path of an import file that holds the sort key.</summary>
/// <param name="Type">Null: a JSON field's own type decides, and a CSV cell is text.</param>
internal sealed record SortField(string Path, SortType? Type = null)
{
    /// <exception cref="BadRecordException">The cell is not of the type.</exception>
    public DynamoSortKey OfCell(string cell) => Parse(cell, Type ?? SortType.Text);

    /// <param name="descriptor">The attribute's type if the record is a DynamoDB item, such as N.</param>
    /// <exception cref="BadRecordException">The field is missing, or not of the type.</exception>
    public DynamoSortKey OfJson(JsonElement record, string? descriptor)
    {
        var (field, text) = (FieldPath.Get(record, Path), JsonKey.Of(record, Path));
        if (descriptor == "B" && Type is null) return new DynamoSortKey(JsonValues.Base64(text, "the sort key"));
        var own = descriptor == "N" ? SortType.Number : TypeOf(field);
        // MongoDB writes a date as ISO 8601, or as milliseconds since 1970.
        return own == SortType.Time && Type is null or SortType.Time && FromUnixMs(text) is { } time
            ? DynamoSortKey.FromTime(time)
            : Parse(text, Type ?? own);
    }

    private static SortType TypeOf(JsonElement field) => field.ValueKind switch
    {
        JsonValueKind.Number => SortType.Number,
        JsonValueKind.Object => field.EnumerateObject().First().Name switch
        {
            "$numberInt" or "$numberLong" or "$numberDouble" or "$numberDecimal" => SortType.Number,
            "$date" => SortType.Time,
            _ => SortType.Text,
        },
        _ => SortType.Text,
    };

    private static DateTimeOffset? FromUnixMs(string text) =>
        long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var ms)
        && ms >= DateTimeOffset.MinValue.ToUnixTimeMilliseconds() && ms <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;

    private DynamoSortKey Parse(string text, SortType type) => SortSyntax.Parse(text, type) ?? throw new BadRecordException(
        $"the sort field \"{Path}\" must be {SortSyntax.Expected(type)} (got '{(text.Length > 50 ? $"{text[..50]}…" : text)}')");
}
