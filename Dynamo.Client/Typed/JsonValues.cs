using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed;

/// <summary>The document codec's options, and the errors of its reads.</summary>
internal static class JsonValues
{
    public const string ContentType = "application/json";

    /// <summary>A copy of the options, for documents that programs in other languages also read and write.</summary>
    public static JsonSerializerOptions WebOptions(JsonSerializerOptions given) => new(given)
    {
        PropertyNamingPolicy = given.PropertyNamingPolicy ?? JsonNamingPolicy.CamelCase,
        PropertyNameCaseInsensitive = true,
        NumberHandling = given.NumberHandling | JsonNumberHandling.AllowReadingFromString,
        // Without these three, the next write would silently drop a field or invent one.
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        AllowDuplicateProperties = false,
        RespectRequiredConstructorParameters = true,
    };

    /// <summary>Deserializes stored bytes. Returns null for the JSON literal null.</summary>
    public static T? Read<T>(ReadOnlySpan<byte> bytes, JsonTypeInfo<T> contract) =>
        JsonSerializer.Deserialize(WithoutBom(bytes), contract);

    public static FormatException NullValue(Type type) => new($"the value is null: expected JSON for {type.Name}");

    public static FormatException Unreadable(Type type, Exception cause, ReadOnlySpan<byte> bytes) =>
        new($"the value is not valid JSON for {type.Name}: {cause.Message}{AdviceFor(cause, bytes)}", cause);

    private static string AdviceFor(Exception cause, ReadOnlySpan<byte> bytes)
    {
        if (cause.Message.Contains("could not be mapped", StringComparison.Ordinal))
            return " Add the property to that type, or a [JsonExtensionData] property that keeps unknown fields.";
        if (CaseTwins.Behind(cause, WithoutBom(bytes)) is not var (first, second)) return "";
        return $" The keys '{first}' and '{second}' differ only by case: "
            + "remove one of them in a bucket with the codec Document<JsonObject>.";
    }

    // Some Windows tools write a BOM, which the serializer rejects.
    public static ReadOnlySpan<byte> WithoutBom(ReadOnlySpan<byte> bytes) =>
        bytes is [0xEF, 0xBB, 0xBF, .. var rest] ? rest : bytes;
}
