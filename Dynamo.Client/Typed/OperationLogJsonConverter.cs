using System.Text.Json;
using System.Text.Json.Serialization;

namespace Dynamo.Client.Typed;

/// <summary>Reads and writes the two formats of an <see cref="OperationLog"/> (docs/use/ledger.md).</summary>
public sealed class OperationLogJsonConverter : JsonConverter<OperationLog>
{
    // JsonSerializer.Deserialize would parse the ids twice, first to find their end.
    private static readonly JsonConverter<StoredLog> Stored = (JsonConverter<StoredLog>)StoredLogJson.Default.StoredLog.Converter;

    /// <inheritdoc/>
    public override OperationLog Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
        Stored.Read(ref reader, typeof(StoredLog), StoredLogJson.Default.Options) switch
        {
            { Id: { } id, Latest: { } latest, Ledger: null, Pending: null, Former: null, Closed: null } plain =>
                new(id, plain.Count, latest),
            { Ledger: { } name, Pending: { } pending, Id: null, Latest: null } log =>
                new(new LedgerLog(name, log.Count, pending, log.Former ?? [], log.Closed == true)),
            _ => throw new JsonException("an operation log needs either id and latest, or ledger and pending."),
        };

    /// <inheritdoc/>
    public override void Write(Utf8JsonWriter writer, OperationLog value, JsonSerializerOptions options)
    {
        ArgumentNullException.ThrowIfNull(value);
        // A ledger's log has no id and no latest, so that a writer that does not know pending lines cannot read it.
        var stored = value.Ledger is { } log
            ? new StoredLog
            {
                Ledger = log.Name,
                Count = log.Count,
                Pending = log.Pending,
                Former = log.Former.Count > 0 ? log.Former : null,
                Closed = log.IsClosed ? true : null,
            }
            : new StoredLog { Id = value.Id, Count = value.Count, Latest = value.Latest };
        JsonSerializer.Serialize(writer, stored, StoredLogJson.Default.StoredLog);
    }
}

/// <summary>The members of both formats.</summary>
internal sealed class StoredLog
{
    public string? Id { get; set; }

    public string? Ledger { get; set; }

    [JsonRequired]
    public long Count { get; set; }

    public IReadOnlyList<string>? Latest { get; set; }

    public IReadOnlyList<PendingLine>? Pending { get; set; }

    public IReadOnlyList<string>? Former { get; set; }

    public bool? Closed { get; set; }
}

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow, AllowDuplicateProperties = false,
    RespectRequiredConstructorParameters = true, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(StoredLog))]
internal sealed partial class StoredLogJson : JsonSerializerContext;
