using System.Text.Json.Serialization;
using Dynamo.Client;
using Dynamo.Client.Syntax;

namespace Dynamo.Http.Documents;

/// <summary>At least one of the lists is needed. The results of the keys precede those of the items.</summary>
internal sealed record BatchGet(IReadOnlyList<ByteText>? Keys = null, IReadOnlyList<GetItem>? Items = null);

/// <param name="SortParts">With sort-type, in place of the sort key: the parts of a tuple.</param>
internal sealed record GetItem(
    [property: JsonRequired] ByteText Key, ByteText? Sort = null, IReadOnlyList<ByteText>? SortParts = null);

internal sealed record BatchPut(IReadOnlyList<PutItem> Items);

/// <param name="Ttl">Overrides the request's ttl parameter.</param>
internal sealed record PutItem(
    [property: JsonRequired] ByteText Key, [property: JsonRequired] ByteText Value, string? Context = null,
    string? ContentType = null, string? ContentEncoding = null, string? Ttl = null, ByteText? Sort = null,
    IReadOnlyList<ByteText>? SortParts = null);

internal sealed record BatchDocument(IReadOnlyList<KeyResult> Results);

/// <summary>The outcome for one key of a batch or listing. A read has the fields of a KeyDocument.</summary>
/// <param name="Status">The status that a request for this key alone would get.</param>
/// <param name="Problem">Absent with 200, 300 and 404.</param>
internal sealed record KeyResult(
    ByteText Key, ByteText? Sort, int Status, IReadOnlyList<ByteText>? Values = null,
    IReadOnlyList<MetadataDocument>? Metadata = null, IReadOnlyList<TypedValue>? Data = null, long? DataTtlMs = null,
    string? Context = null, Problem? Problem = null, IReadOnlyList<string>? Datacenters = null, bool? MayBeStale = null)
{
    /// <inheritdoc cref="DecodedSort.ValueOf" path="/returns"/>
    public string? SortValue { get; init; }

    /// <inheritdoc cref="DecodedSort.PartsOf" path="/returns"/>
    public IReadOnlyList<string>? SortParts { get; init; }

    public KeyResult WithDecodedSort(DynamoKey key, SortNotation? notation) =>
        this with { SortValue = DecodedSort.ValueOf(key, notation), SortParts = DecodedSort.PartsOf(key, notation) };

    public static KeyResult Of(DynamoKey key, GetResult got)
    {
        var held = KeyDocument.Of(key, got);
        var status = held.Siblings switch { 0 => 404, 1 => 200, _ => 300 };
        return new KeyResult(held.Key, held.Sort, status, held.Values, held.Metadata, held.Data, held.DataTtlMs, held.Context)
        { MayBeStale = got.MayBeStale ? true : null };
    }
}
