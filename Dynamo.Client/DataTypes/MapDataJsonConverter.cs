using System.Text.Json;
using System.Text.Json.Serialization;

namespace Dynamo.Client.DataTypes;

/// <summary>
/// Writes a map as the list of its fields, as HTTP does. Add it to <see cref="JsonSerializerOptions.Converters"/>.
/// </summary>
public sealed class MapDataJsonConverter : JsonConverter<MapData>
{
    /// <summary>Not supported: only the cluster makes maps.</summary>
    public override MapData Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        throw new NotSupportedException(
            "a MapData can only be written as JSON: read its list of fields into your own type");

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, MapData value, JsonSerializerOptions options) =>
        DynamoJson.WriteValue(writer, value);
}
