using System.ComponentModel;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Dynamo.Client;

/// <summary>Serializes a context as its base64url text. Public so that source-generated code can use it.</summary>
public sealed class DynamoContextJsonConverter : JsonConverter<DynamoContext>
{
    /// <inheritdoc/>
    public override DynamoContext Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        try
        {
            return DynamoContext.Parse(reader.GetString() ?? "");
        }
        catch (DynamoBadContextException e)
        {
            throw new JsonException(e.Message, e);
        }
    }

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, DynamoContext value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.ToString());
}

/// <summary>The same text for Newtonsoft.Json, which is Akka.NET's default serializer.</summary>
internal sealed class DynamoContextTypeConverter : TypeConverter
{
    public override bool CanConvertFrom(ITypeDescriptorContext? context, Type sourceType) =>
        sourceType == typeof(string);

    public override object? ConvertFrom(ITypeDescriptorContext? context, CultureInfo? culture, object value) =>
        value is string text ? DynamoContext.Parse(text) : base.ConvertFrom(context, culture, value);
}
