using System.Buffers;
using System.Text;
using System.Text.Json;
using Dynamo.Cli.Output;
using Dynamo.Client.DataTypes;

namespace Dynamo.Cli.Bulk;

/// <summary>Reads what <see cref="DynamoJson"/> writes. Every error is a <see cref="BadRecordException"/>.</summary>
internal static class JsonValues
{
    public const int MaxDepth = 1000;

    private static readonly JsonDocumentOptions Strict =
        new() { AllowDuplicateProperties = false, MaxDepth = MaxDepth };

    public static ReadOnlyMemory<byte> Serialize(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, JsonLine.Options)) write(json);
        return buffer.WrittenMemory;
    }

    public static T Parse<T>(string text, Func<JsonElement, T> read)
    {
        try
        {
            using var document = JsonDocument.Parse(text, Strict);
            return read(document.RootElement);
        }
        // An escaped lone surrogate is only noticed when its string is read, as an InvalidOperationException.
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            throw new BadRecordException(Describe(e));
        }
    }

    /// <summary>A parser's error without its advice for programmers.</summary>
    public static string Describe(Exception e)
    {
        var place = e is JsonException { BytePositionInLine: { } at } ? $" at byte {at + 1}" : "";
        var cause = e.Message.Split([" LineNumber:", " which is not supported"], StringSplitOptions.None)[0];
        return $"invalid JSON{place}: {(cause.Length > 150 ? $"{cause[..150]}…" : cause)}";
    }

    /// <returns>Null if the field is missing or null.</returns>
    public static JsonElement? Optional(this JsonElement parent, string name) =>
        parent.ValueKind != JsonValueKind.Object ? throw new BadRecordException("expected a JSON object")
        : parent.TryGetProperty(name, out var field) && field.ValueKind != JsonValueKind.Null ? field : null;

    public static JsonElement Required(this JsonElement parent, string name) =>
        parent.Optional(name) ?? throw new BadRecordException($"the field \"{name}\" is missing or null");

    public static string? Text(this JsonElement parent, string name) => parent.Optional(name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.String } text => text.GetString(),
        _ => throw new BadRecordException($"\"{name}\" must be a string"),
    };

    public static IEnumerable<JsonElement> Items(this JsonElement json, string what) =>
        json.ValueKind == JsonValueKind.Array
            ? json.EnumerateArray()
            : throw new BadRecordException($"{what} must be an array");

    public static ReadOnlyMemory<byte> Bytes(this JsonElement json, string what) => json.ValueKind switch
    {
        JsonValueKind.String => Encoding.UTF8.GetBytes(json.GetString()!),
        JsonValueKind.Object when json.GetPropertyCount() == 1 && json.Text("base64") is { } text => Base64(text, what),
        _ => throw new BadRecordException($"{what} must be a string or {{\"base64\": \"…\"}}"),
    };

    public static byte[] Base64(string text, string what) => System.Buffers.Text.Base64.IsValid(text)
        ? Convert.FromBase64String(text)
        : throw new BadRecordException($"{what} is not valid base64");

    public static DynamoData Data(this JsonElement json, string? type) => type switch
    {
        "counter" => json.ValueKind == JsonValueKind.Number && json.TryGetInt64(out var count)
            ? new CounterData(count)
            : throw new BadRecordException("a counter must be a 64-bit integer"),
        "flag" => json.ValueKind is JsonValueKind.True or JsonValueKind.False
            ? new FlagData(json.GetBoolean())
            : throw new BadRecordException("a flag must be true or false"),
        "set" => new SetData([.. json.Items("a set").Select(element => element.Bytes("a set element"))]),
        "register" => new RegisterData(json.Bytes("a register")),
        "map" => Map(json),
        _ => throw new BadRecordException($"unknown type \"{type}\": expected counter, set, register, flag or map"),
    };

    private static MapData Map(JsonElement json)
    {
        var fields = new Dictionary<DynamoField, DynamoData>();
        foreach (var item in json.Items("a map"))
        {
            var name = item.Text("field") ?? throw new BadRecordException("a map entry needs a \"field\"");
            var data = item.Required(Fields.Value).Data(item.Text(Fields.Type));
            if (data is MapData) throw new BadRecordException("maps do not nest");
            var field = new DynamoField(name, Enum.Parse<DynamoFieldType>(data.TypeName, ignoreCase: true));
            if (!fields.TryAdd(field, data)) throw new BadRecordException($"the map has the field {field} twice");
        }
        return new MapData(fields);
    }
}
