using Dynamo.Client;
using Dynamo.Core.Wire;

namespace Dynamo.Persistence.Format;

/// <summary>Every stored value begins with the version of its format.</summary>
internal static class StoredValue
{
    public const byte Version = 1;

    /// <summary>An upper bound for the fields that precede the events of a batch or the bytes of a snapshot.</summary>
    public const int HeaderBytes = 64;

    public static ByteWriter Begin(int contentBytes = 0)
    {
        var to = new ByteWriter(HeaderBytes + contentBytes);
        to.Byte(Version);
        return to;
    }

    public static ByteReader Open(ReadOnlyMemory<byte> value)
    {
        var from = new ByteReader(value);
        var version = from.Byte();
        return version == Version ? from : throw new MalformedBytesException(
            $"it has format {version}, and this release of AkkaDynamo.Persistence reads format {Version}");
    }

    /// <exception cref="InvalidDataException">The value is malformed. The message names its key.</exception>
    public static T Decode<T>(DynamoKey key, ReadOnlyMemory<byte> value, Func<ReadOnlyMemory<byte>, T> decode)
    {
        try
        {
            return decode(value);
        }
        catch (MalformedBytesException e)
        {
            throw new InvalidDataException($"cannot read {key}: {e.Message}", e);
        }
    }

    public static IEnumerable<T> DecodeAll<T>(DynamoKey key, GetResult got, Func<ReadOnlyMemory<byte>, T> decode) =>
        got.Values.Select(value => Decode(key, value, decode));

    /// <summary>Siblings are copies, unless two sites wrote the item. All readers then choose the same one.</summary>
    public static T Decode<T>(DynamoItem item, Func<ReadOnlyMemory<byte>, T> decode)
    {
        var value = item.Result.Values is [var only] ? only
            : item.Result.Values.DefaultIfEmpty().Aggregate((a, b) => a.Span.SequenceCompareTo(b.Span) < 0 ? a : b);
        return Decode(item.Key, value, decode);
    }
}
