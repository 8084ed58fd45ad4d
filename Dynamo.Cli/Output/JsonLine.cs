using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Dynamo.Client.Documents;
using Dynamo.Core.Ring;

namespace Dynamo.Cli.Output;

/// <summary>One JSON object on one line of standard output.</summary>
internal static class JsonLine
{
    public static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public static void Print(Action<Utf8JsonWriter> write) => Console.Out.WriteLine(Of(write));

    public static string Of(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer, Options))
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }
        return TerminalText.EscapeBidi(Encoding.UTF8.GetString(buffer.WrittenSpan));
    }

    public static void PrintDocument(object document) => Print(json => json.WriteFields(FieldsOf(document)));

    public static JsonObject FieldsOf(object document) =>
        JsonSerializer.SerializeToNode(document, document.GetType(), AdminJson.Default)!.AsObject();

    public static void WriteFields(this Utf8JsonWriter json, JsonObject fields)
    {
        foreach (var (name, value) in fields)
        {
            json.WritePropertyName(name);
            value!.WriteTo(json);
        }
    }

    public static void WriteNodes(this Utf8JsonWriter json, string name, IEnumerable<NodeId> nodes) =>
        json.WriteStrings(name, nodes.Select(node => node.Name));

    public static void WriteStrings(this Utf8JsonWriter json, string name, IEnumerable<string> values)
    {
        json.WriteStartArray(name);
        foreach (var value in values) json.WriteStringValue(value);
        json.WriteEndArray();
    }

    /// <summary>Writes an array with one object per item. The caller's loop writes the fields, and must not break.</summary>
    public static IEnumerable<T> Objects<T>(this Utf8JsonWriter json, string name, IEnumerable<T> items)
    {
        json.WriteStartArray(name);
        foreach (var item in items)
        {
            json.WriteStartObject();
            yield return item;
            json.WriteEndObject();
        }
        json.WriteEndArray();
    }
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull)]
[JsonSerializable(typeof(StatusDocument))]
[JsonSerializable(typeof(IndexesDocument))]
[JsonSerializable(typeof(HintsDocument))]
[JsonSerializable(typeof(TopDocument))]
[JsonSerializable(typeof(GrantsDocument))]
[JsonSerializable(typeof(RingDocument))]
[JsonSerializable(typeof(TransferDocument))]
[JsonSerializable(typeof(PlanDocument))]
internal sealed partial class AdminJson : JsonSerializerContext;
