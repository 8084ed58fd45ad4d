using System.Text.Json;

namespace Dynamo.Cli.Bulk;

/// <summary>The text of a key field: a string, a number as written, or a scalar of MongoDB Extended JSON.</summary>
internal static class JsonKey
{
    private static readonly string[] Wrappers =
        ["$oid", "$numberInt", "$numberLong", "$numberDouble", "$numberDecimal", "$date", "$uuid", "$symbol"];

    /// <exception cref="BadRecordException">The field is missing, or cannot be a key.</exception>
    public static string Of(JsonElement record, string path)
    {
        var field = FieldPath.Get(record, path);
        if (Scalar(field) is { } text) return text;
        var advice = field.ValueKind == JsonValueKind.Object
            ? $"; pass --key for each part: {Fields.List(field.EnumerateObject().Select(f => $"{path}.{f.Name}"))}"
            : "";
        throw new BadRecordException($"the key field \"{path}\" must be a string or a number{advice}");
    }

    private static string? Scalar(JsonElement json)
    {
        if (json.ValueKind is JsonValueKind.String or JsonValueKind.Number) return json.ToString();
        if (json.ValueKind != JsonValueKind.Object) return null;
        if (json.Optional("$binary") is { } binary)
        {
            // Extended JSON v1 has the subtype beside the data, and v2 nests both.
            return binary.ValueKind == JsonValueKind.String
                ? Binary(binary.GetString(), json.Text("$type"))
                : Binary(binary.Text("base64"), binary.Text("subType"));
        }
        return json.EnumerateObject().ToArray() is [var only] && Wrappers.Contains(only.Name) ? Scalar(only.Value) : null;
    }

    // Subtype 4 is a UUID. The legacy UUID, subtype 3, stays base64 because its byte order depends on the driver.
    private static string? Binary(string? base64, string? subtype) =>
        subtype is "4" or "04" && JsonValues.Base64(base64 ?? "", "the key") is { Length: 16 } bytes
            ? new Guid(bytes, bigEndian: true).ToString()
            : base64;
}
