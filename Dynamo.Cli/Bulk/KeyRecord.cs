using Dynamo.Client;
using Dynamo.Client.DataTypes;

namespace Dynamo.Cli.Bulk;

/// <summary>A key and everything it holds: one line of an import or export.</summary>
/// <param name="Values">At least one.</param>
internal sealed record KeyRecord(DynamoKey Key, IReadOnlyList<RecordValue> Values)
{
    /// <summary>An export of all buckets has read the record from a linearizable one.</summary>
    public bool IsLinearizable { get; init; }

    /// <returns>Null: the key holds only an unset register, which no update could restore.</returns>
    public static KeyRecord? Of(DynamoKey key, GetResult got, DateTimeOffset now)
    {
        RecordValue[] values =
        [
            .. got.Data.Where(data => data is not RegisterData { Value: null })
                .Select(data => new RecordValue(default, data, Expires: now + got.DataTtl)),
            .. got.Values.Zip(got.Metadata, (bytes, metadata) =>
                new RecordValue(bytes, null, metadata.ContentType, metadata.ContentEncoding, now + metadata.Ttl)),
        ];
        return values.Length == 0 ? null : new KeyRecord(key, values);
    }
}

/// <summary>One sibling: a data type if <paramref name="Data"/> is set, otherwise <paramref name="Bytes"/>.</summary>
internal sealed record RecordValue(
    ReadOnlyMemory<byte> Bytes,
    DynamoData? Data = null,
    string? ContentType = null,
    string? ContentEncoding = null,
    DateTimeOffset? Expires = null);

/// <summary>One record cannot be imported. The records after it are unaffected.</summary>
internal sealed class BadRecordException(string message) : Exception(message);

/// <summary>The field names of the export format, in JSON and CSV.</summary>
internal static class Fields
{
    public const string Bucket = "bucket";
    public const string Key = "key";
    public const string Sort = "sort";
    public const string Value = "value";
    public const string Type = "type";
    public const string ContentType = "contentType";
    public const string ContentEncoding = "contentEncoding";
    public const string Expires = "expires";
    public const string Siblings = "siblings";
    public const string OtherSiblings = "otherSiblings";
    public const string Linearizable = "linearizable";

    public static readonly string[] OfValue = [Value, Type, ContentType, ContentEncoding, Expires];
    public static readonly string[] OfRecord = [Bucket, Key, Sort, .. OfValue, Siblings, Linearizable];

    /// <summary>The CSV header of an export without items.</summary>
    public static readonly string[] PlainColumns = [Bucket, Key, .. OfValue, Siblings];

    /// <summary>
    /// The CSV header of an export with items. It lacks one of <see cref="PlainColumns"/>, by which import
    /// tells the two headers apart.
    /// </summary>
    public static readonly string[] ItemColumns = [Bucket, Key, Sort, .. OfValue, OtherSiblings];

    /// <summary>A file's field names, shortened for an error message.</summary>
    public static string List(IEnumerable<string> names) => string.Join(", ", names) switch
    {
        "" => "no fields",
        { Length: > 200 } list => $"{list[..200]}…",
        var list => list,
    };
}
