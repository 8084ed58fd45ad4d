using System.Globalization;
using System.Text.Json;
using Dynamo.Cli.Options;
using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Bulk;

/// <summary>The export format as JSON. A key's first value is inline, and any others are in "siblings".</summary>
internal static class RecordJson
{
    private static readonly string[] ExportedTimes =
        ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'", "yyyy-MM-dd'T'HH:mm:ss.FFFFFFFzzz"];

    public static void Write(Utf8JsonWriter json, KeyRecord record)
    {
        json.WriteStartObject();
        json.WriteString(Fields.Bucket, record.Key.Bucket);
        json.WritePropertyName(Fields.Key);
        DynamoJson.WriteBytes(json, record.Key.Bytes.Span);
        if (record.Key.Sort is { } sort)
        {
            json.WritePropertyName(Fields.Sort);
            DynamoJson.WriteBytes(json, sort.Bytes.Span);
        }
        WriteValue(json, record.Values[0]);
        if (record.Values.Count > 1)
        {
            json.WritePropertyName(Fields.Siblings);
            WriteSiblings(json, record);
        }
        if (record.IsLinearizable) json.WriteBoolean(Fields.Linearizable, true);
        json.WriteEndObject();
    }

    public static KeyRecord Read(JsonElement json)
    {
        var first = ReadValue(json, Fields.OfRecord);
        var bucket = json.Text(Fields.Bucket) ?? StorageKey.DefaultBucket;
        var siblings = json.Optional(Fields.Siblings) is { } array ? ReadSiblings(array) : [];
        var key = new DynamoKey(json.Required(Fields.Key).Bytes("the key"), bucket);
        if (json.Optional(Fields.Sort) is { } sort) key = key with { Sort = new(sort.Bytes("the sort key")) };
        return new KeyRecord(key, [first, .. siblings]) { IsLinearizable = IsMarked(json.Optional(Fields.Linearizable)?.GetRawText()) };
    }

    /// <param name="mark">The field linearizable. A spreadsheet saves true as TRUE.</param>
    public static bool IsMarked(string? mark)
    {
        if (mark is null) return false;
        return bool.TryParse(mark, out var isSet) ? isSet : throw new BadRecordException($"{Fields.Linearizable} must be true or false");
    }

    public static void WriteSiblings(Utf8JsonWriter json, KeyRecord record)
    {
        json.WriteStartArray();
        foreach (var value in record.Values.Skip(1))
        {
            json.WriteStartObject();
            WriteValue(json, value);
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }

    public static RecordValue[] ReadSiblings(JsonElement json) =>
        [.. json.Items(Fields.Siblings).Select(sibling => ReadValue(sibling, Fields.OfValue))];

    public static string? FormatTime(DateTimeOffset? time) => time?.UtcDateTime.ToString("yyyy-MM-ddTHH:mm:ss.fffZ");

    public static DateTimeOffset? ParseTime(string? text) =>
        text is null ? null
        : DateTimeOffset.TryParseExact(text, ExportedTimes, null, DateTimeStyles.AssumeUniversal, out var exact) ? exact
        : TimeSyntax.Default.ParseWritten(text) is { Kind: DateTimeKind.Utc } time ? new DateTimeOffset(time)
        : throw new BadRecordException($"expires must be a time with a zone, as 2030-01-31T12:00:00Z (got '{text}')");

    private static void WriteValue(Utf8JsonWriter json, RecordValue value)
    {
        json.WritePropertyName(Fields.Value);
        if (value.Data is { } data)
        {
            DynamoJson.WriteValue(json, data);
            json.WriteString(Fields.Type, data.TypeName);
        }
        else DynamoJson.WriteBytes(json, value.Bytes.Span);
        if (value.ContentType is { } type) json.WriteString(Fields.ContentType, type);
        if (value.ContentEncoding is { } encoding) json.WriteString(Fields.ContentEncoding, encoding);
        if (FormatTime(value.Expires) is { } time) json.WriteString(Fields.Expires, time);
    }

    private static RecordValue ReadValue(JsonElement json, string[] known)
    {
        var type = json.Text(Fields.Type);
        if (json.EnumerateObject().Select(f => f.Name).FirstOrDefault(name => !known.Contains(name)) is { } unknown)
            throw new BadRecordException($"unknown field \"{unknown}\": unless this is an export, pass --key FIELD");
        var value = json.Required(Fields.Value);
        return new RecordValue(
            type is null ? value.Bytes("the value") : default,
            type is null ? null : value.Data(type),
            json.Text(Fields.ContentType),
            json.Text(Fields.ContentEncoding),
            ParseTime(json.Text(Fields.Expires)));
    }
}
