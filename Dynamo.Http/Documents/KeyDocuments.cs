using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Client.Syntax;

namespace Dynamo.Http.Documents;

/// <summary>All that a key holds.</summary>
/// <param name="Sort">As it is stored. Absent: the key is plain.</param>
/// <param name="SortValue">See <see cref="DecodedSort"/>, also for <paramref name="SortParts"/>.</param>
/// <param name="Values">The plain values: siblings of each other.</param>
/// <param name="Siblings">The number of values, those of data types included.</param>
/// <param name="Data">The values of data types; absent: there are none.</param>
internal sealed record KeyDocument(
    ByteText Key, ByteText? Sort, string? SortValue, IReadOnlyList<string>? SortParts, IReadOnlyList<ByteText> Values,
    int Siblings, IReadOnlyList<TypedValue>? Data, string Context)
{
    public static KeyDocument Of(DynamoKey key, GetResult got, SortNotation? notation = null) => new(
        new ByteText(key.Bytes), KeyName.SortOf(key), DecodedSort.ValueOf(key, notation), DecodedSort.PartsOf(key, notation),
        [.. got.Values.Select(v => new ByteText(v))],
        got.Values.Count + got.Data.Count, got.Data.Count > 0 ? [.. got.Data.Select(TypedValue.Of)] : null,
        got.Context.ToString())
    {
        Metadata = MetadataDocument.Of(got.Metadata),
        DataTtlMs = (long?)got.DataTtl?.TotalMilliseconds,
    };

    /// <summary>One per value, in order; absent if all would be empty.</summary>
    public IReadOnlyList<MetadataDocument>? Metadata { get; init; }

    public long? DataTtlMs { get; init; }
}

/// <param name="TtlMs">Milliseconds until the value expires; absent: never.</param>
internal sealed record MetadataDocument(string? ContentType, string? ContentEncoding, long? TtlMs)
{
    public static MetadataDocument[]? Of(IReadOnlyList<ValueMetadata> all) =>
        all.All(ValueMetadata.None.Equals) ? null : [.. all.Select(Of)];

    private static MetadataDocument Of(ValueMetadata value) =>
        new(value.ContentType, value.ContentEncoding, (long?)value.Ttl?.TotalMilliseconds);
}

/// <param name="Type">counter, set, register, flag or map.</param>
internal sealed record TypedValue(string Type, DataValue Value)
{
    public static TypedValue Of(DynamoData data) => new(data.TypeName, new DataValue(data));
}

/// <summary>The value of a data type.</summary>
/// <param name="Context">What was seen: a delete with it removes that and nothing else.</param>
internal sealed record DataDocument(string Type, DataValue Value, string Context);

/// <summary>The receipt of a write.</summary>
/// <param name="Context">The writer's new context, for its next put of the key.</param>
/// <param name="W">How many nodes had to take the write.</param>
/// <param name="Took">The nodes that had taken it when the answer was sent.</param>
/// <param name="Condition">How a condition was checked; absent: there was none.</param>
/// <param name="Counter">A counter's value as the coordinator knew it; absent for other writes.</param>
/// <param name="Datacenters">With wait-for: the other data centres that confirmed the write.</param>
internal sealed record ReceiptDocument(
    string Context, int W, IReadOnlyList<TakerDocument> Took, ConditionDocument? Condition, long? Counter,
    IReadOnlyList<string>? Datacenters)
{
    public static ReceiptDocument Of(PutResult put) => new(
        put.Context.ToString(), put.W, [.. put.Took.Select(TakerDocument.Of)],
        put.Condition is { } condition
            ? new ConditionDocument(condition.By.Name, condition.IsFirst, condition.Answered) : null, put.Counter,
        DatacentersOf(put));

    public static IReadOnlyList<string>? DatacentersOf(PutResult put) => put.Datacenters.Count > 0 ? put.Datacenters : null;
}

/// <param name="As">primary, or "fallback for" a node: it keeps the write as a hint.</param>
/// <param name="Synced">True when the write was on the node's disk when it answered.</param>
internal sealed record TakerDocument(string Node, string As, bool Synced)
{
    public static TakerDocument Of(WriteReceipt took) => new(took.Node.Name, took.FallbackFor is { } primary ? $"fallback for {primary}" : "primary", took.IsSynced);
}

/// <param name="First">True when the checking node believes itself the key's first replica that is up: docs/use/compare-and-set.md.</param>
/// <param name="Answered">How many replicas had said what the key holds.</param>
internal sealed record ConditionDocument(string CheckedBy, bool First, int Answered);

/// <summary>One page of a listing.</summary>
/// <param name="Next">The token of the next page, for `after`; absent: this is the last one.</param>
/// <param name="Keys">The plain keys.</param>
/// <param name="Items">With items=true: the keys that have a sort key.</param>
/// <param name="Results">With values=true: one per key, then one per item. They are streamed, not set here.</param>
internal sealed record KeysDocument(
    IReadOnlyList<ByteText> Keys, string? Next, IReadOnlyList<KeyName>? Items,
    IReadOnlyList<KeyResult>? Results = null);

/// <summary>One page of a query.</summary>
/// <param name="Next">The token of the next page, for `after`; absent: this is the last one.</param>
/// <param name="Examined">The records that were read for the page, including deleted and expired ones.</param>
/// <param name="Items">They are streamed, so they must stay the last member.</param>
internal sealed record QueryDocument(string? Next, bool? MayBeStale, long Examined, IReadOnlyList<KeyDocument> Items);

/// <summary>The total of a query or a lookup.</summary>
/// <param name="Count">The number of matches.</param>
/// <param name="Sums">By the path of each summed field.</param>
/// <param name="Examined">The records that were read, including deleted and expired ones.</param>
internal sealed record TotalDocument(long Count, IReadOnlyDictionary<string, SumDocument> Sums, long Examined);

/// <param name="Sum">Up to 28 digits, so read it as a decimal.</param>
/// <param name="Missing">The matches that lack the field.</param>
internal sealed record SumDocument(decimal Sum, long Missing);

/// <param name="Deleted">The number of items that this request has deleted.</param>
/// <param name="Next">The token of the next page. Absent: this was the last one.</param>
internal sealed record DeletedItemsDocument(long Deleted, string? Next);

/// <summary>One line of a streamed listing of buckets.</summary>
internal sealed record BucketLine(string Bucket);

internal sealed record BucketsDocument(IReadOnlyList<string> Buckets);
