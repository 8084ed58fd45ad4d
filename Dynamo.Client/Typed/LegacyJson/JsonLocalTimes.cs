using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Dynamo.Client.Typed.LegacyJson;

/// <summary>
/// Writes times for a comparison, so that local times of the same moment are equal. A time in the hour that summer time
/// skips is read as the same moment in the next hour.
/// </summary>
internal sealed class JsonLocalTimes : JsonConverter<DateTime>
{
    private static readonly JsonConverter<DateTime> BuiltIn = JsonMetadataServices.DateTimeConverter;

    public static DateTime Normalize(DateTime time) =>
        time.Kind == DateTimeKind.Local ? time.ToUniversalTime().ToLocalTime() : time;

    public override DateTime Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        BuiltIn.Read(ref reader, typeToConvert, options);

    public override void Write(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
        BuiltIn.Write(writer, Normalize(value), options);

    public override void WriteAsPropertyName(Utf8JsonWriter writer, DateTime value, JsonSerializerOptions options) =>
        BuiltIn.WriteAsPropertyName(writer, Normalize(value), options);
}
