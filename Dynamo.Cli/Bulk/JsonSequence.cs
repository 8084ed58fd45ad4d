using System.Text.Json;
using System.Text.Json.Serialization;
using Dynamo.Cli.Input;

namespace Dynamo.Cli.Bulk;

/// <summary>Streams JSON whose records are not lines: one array, or indented objects one after another.</summary>
internal static partial class JsonSequence
{
    /// <returns>The text of each record, as written.</returns>
    /// <exception cref="InvalidDataException">A syntax error, after which record boundaries are unknown.</exception>
    public static IEnumerable<string> Read(TextInput input, bool isArray)
    {
        using var utf8 = input.OpenUtf8();
        using var records = JsonSerializer
            .DeserializeAsyncEnumerable(utf8, Elements.Default.JsonElement, topLevelValues: !isArray)
            .ToBlockingEnumerable().GetEnumerator();
        while (MoveNext(records))
        {
            input.BeginRecord();
            yield return records.Current.GetRawText();
        }
    }

    private static bool MoveNext(IEnumerator<JsonElement> records)
    {
        try
        {
            return records.MoveNext();
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"line {e.LineNumber + 1}: {JsonValues.Describe(e.InnerException ?? e)}", e);
        }
    }

    [JsonSourceGenerationOptions(MaxDepth = JsonValues.MaxDepth)]
    [JsonSerializable(typeof(JsonElement))]
    private sealed partial class Elements : JsonSerializerContext;
}
