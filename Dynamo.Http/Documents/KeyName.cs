using System.Text.Json.Serialization;
using Dynamo.Client;

namespace Dynamo.Http.Documents;

/// <summary>Names a plain key or an item, in a listing.</summary>
/// <param name="Sort">Absent: the key is plain.</param>
internal sealed record KeyName([property: JsonRequired] ByteText Key, ByteText? Sort = null)
{
    public static KeyName Of(DynamoKey key) => new(new ByteText(key.Bytes), SortOf(key));

    public static ByteText? SortOf(DynamoKey key) => key.Sort is { } sort ? new ByteText(sort.Bytes) : null;
}
