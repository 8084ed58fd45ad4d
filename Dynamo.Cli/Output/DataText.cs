using System.Text.Json;
using Dynamo.Client;
using Dynamo.Client.DataTypes;

namespace Dynamo.Cli.Output;

/// <summary>Prints values of the data types.</summary>
internal static class DataText
{
    /// <summary>A counter or flag on one line, a set's elements and a map's fields on a line each, a register as it is.</summary>
    public static void Print(DynamoData data)
    {
        switch (data)
        {
            case SetData set:
                foreach (var element in set.Texts) Console.Out.WriteLine(TerminalText.Value(element));
                break;
            case MapData map:
                foreach (var (field, value) in map.Fields)
                    Console.Out.WriteLine(TerminalText.Value($"{field}: {OnOneLine(value)}"));
                break;
            default: Console.Out.WriteLine(TerminalText.Value(OnOneLine(data))); break;
        }
    }

    public static void PrintJson(KeyName key, GetResult got) => JsonLine.Print(json =>
    {
        key.Write(json);
        WriteResult(json, got);
    });

    public static void WriteResult(Utf8JsonWriter json, GetResult got)
    {
        json.WriteStartArray("values");
        foreach (var value in got.Values) DynamoJson.WriteBytes(json, value.Span);
        json.WriteEndArray();
        json.WriteNumber("siblings", got.Values.Count + got.Data.Count);
        if (got.Data.Count > 0)
        {
            json.WriteStartArray("data");
            foreach (var data in got.Data) Write(json, data);
            json.WriteEndArray();
        }
        json.WriteString("context", got.Context.ToString());
        if (got.MayBeStale) json.WriteBoolean("mayBeStale", true);
        if (got.DataTtl is { } ttl) json.WriteNumber("dataTtlMs", (long)ttl.TotalMilliseconds);
        if (got.Metadata.All(ValueMetadata.None.Equals)) return;
        json.WriteStartArray("metadata");
        foreach (var metadata in got.Metadata) Write(json, metadata);
        json.WriteEndArray();
    }

    /// <summary>Prints the remaining TTLs on standard error, so that standard output holds only the values.</summary>
    public static void PrintExpiry(GetResult got)
    {
        TimeSpan?[] ttls = [.. got.Metadata.Select(value => value.Ttl), .. got.Data.Select(_ => got.DataTtl)];
        for (var i = 0; i < ttls.Length; i++)
        {
            var sibling = ttls.Length > 1 ? $"sibling {i + 1} " : "";
            if (ttls[i] is { } ttl) Console.Error.WriteLine($"{sibling}expires in {Human.Remaining(ttl)}");
        }
    }

    private static void Write(Utf8JsonWriter json, ValueMetadata metadata)
    {
        json.WriteStartObject();
        if (metadata.ContentType is { } type) json.WriteString("contentType", type);
        if (metadata.ContentEncoding is { } encoding) json.WriteString("contentEncoding", encoding);
        if (metadata.Ttl is { } ttl) json.WriteNumber("ttlMs", (long)ttl.TotalMilliseconds);
        json.WriteEndObject();
    }

    public static string OnOneLine(DynamoData data) => data switch
    {
        CounterData counter => counter.Value.ToString(System.Globalization.CultureInfo.InvariantCulture),
        SetData set => string.Join(", ", set.Texts),
        RegisterData register => register.Text ?? "",
        FlagData flag => flag.IsOn ? "on" : "off",
        MapData map => string.Join("; ", map.Fields.Select(field => $"{field.Key}: {OnOneLine(field.Value)}")),
        _ => "",
    };

    private static void Write(Utf8JsonWriter json, DynamoData data)
    {
        json.WriteStartObject();
        json.WriteString("type", data.TypeName);
        json.WritePropertyName("value");
        DynamoJson.WriteValue(json, data);
        json.WriteEndObject();
    }
}
