using System.IO.Hashing;
using System.Text;
using System.Text.Json.Serialization;
using Dynamo.Core.Ring;

namespace Dynamo.Client;

/// <summary>A key in a bucket: any bytes, or text as UTF-8. With a <see cref="Sort"/> key it names an item.</summary>
public readonly record struct DynamoKey : IEquatable<DynamoKey>
{
    // Invalid Unicode, such as half a surrogate pair, must not turn into another key.
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    // Differs between processes, so that nobody can choose keys that collide.
    private static readonly long HashSeed = HashCode.Combine(0);

    // As the nodes store it, so that no request copies it. Under the default bucket if its own has no valid name: no request is sent then.
    private readonly byte[]? _encoded;

    // The bytes would tell, but a caller's thread would have to wait for their memory.
    private readonly bool _isValid;

    /// <summary>Creates a key of bytes in the default bucket.</summary>
    /// <param name="bytes">At least 1 byte; requests with an empty key fail. They are copied.</param>
    public DynamoKey(ReadOnlyMemory<byte> bytes)
        : this(bytes, StorageKey.DefaultBucket)
    {
    }

    /// <summary>Creates a key of bytes.</summary>
    /// <param name="bytes">At least 1 byte; requests with an empty key fail. They are copied.</param>
    /// <param name="bucket">The key's name space.</param>
    [JsonConstructor]
    public DynamoKey(ReadOnlyMemory<byte> bytes, string bucket)
        : this(bytes.Length, bucket) => bytes.Span.CopyTo(_encoded.AsSpan(^bytes.Length));

    /// <summary>Creates a key of text, as UTF-8, in the default bucket.</summary>
    /// <param name="text">Valid Unicode.</param>
    /// <exception cref="DynamoBadRequestException">The text is not valid Unicode.</exception>
    public DynamoKey(string text)
        : this(text, StorageKey.DefaultBucket)
    {
    }

    /// <summary>Creates a key of text, as UTF-8.</summary>
    /// <param name="text">Valid Unicode.</param>
    /// <param name="bucket">The key's name space.</param>
    /// <exception cref="DynamoBadRequestException">The text is not valid Unicode.</exception>
    public DynamoKey(string text, string bucket)
        : this(LengthOf(text), bucket) => Strict.GetBytes(text, _encoded.AsSpan(^Bytes.Length));

    private DynamoKey(string bucket, byte[] encoded) => (Bucket, _encoded, _isValid) = (bucket, encoded, true);

    private DynamoKey(int length, string bucket)
    {
        // The JSON of a default key has a null bucket.
        var hasBucket = !string.IsNullOrEmpty(bucket) && StorageKey.WhyNotBucket(bucket) is null;
        _encoded = StorageKey.EncodedBlank(hasBucket ? bucket : StorageKey.DefaultBucket, length);
        _isValid = hasBucket && length > 0;
        Bucket = bucket;
    }

    /// <summary>The bytes of the key.</summary>
    public ReadOnlyMemory<byte> Bytes =>
        _encoded is null ? default : IsItem ? ItemFormat.KeyOf(_encoded) : _encoded.AsMemory(1 + _encoded[0]);

    /// <summary>
    /// The sort key of an item; null: the key is plain. The items of one key form a collection, which
    /// <see cref="DynamoClient.QueryAsync"/> reads in order. Requests with an empty sort key fail.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public DynamoSortKey? Sort
    {
        get => IsItem ? new DynamoSortKey(_encoded.AsMemory(ItemFormat.SortStart(_encoded))) : default(DynamoSortKey?);
        init
        {
            if (_encoded is null || (value is null && !IsItem)) return;
            var plain = IsItem ? new DynamoKey(Bytes, Bucket) : this;
            _encoded = value is { } sort ? ItemFormat.Encode(plain._encoded, sort.Bytes.Span) : plain._encoded;
            _isValid = plain._isValid && value is not { Bytes.IsEmpty: true };
        }
    }

    // The default key equals an empty one.
    private ReadOnlySpan<byte> Encoded => _encoded ?? "\0"u8;

    private bool IsItem => _encoded is [>= ItemFormat.Flag, ..];

    /// <summary>The key's name space, with its own options.</summary>
    public string Bucket { get; }

    /// <summary>Converts text to a key in the default bucket.</summary>
    public static implicit operator DynamoKey(string text) => new(text);

    /// <inheritdoc/>
    public bool Equals(DynamoKey other) =>
        Bucket == other.Bucket && Encoded.SequenceEqual(other.Encoded);

    /// <inheritdoc/>
    public override int GetHashCode() => (int)XxHash3.HashToUInt64(Encoded, HashSeed);

    /// <summary>The key as logs show it: text if it is text, otherwise hex.</summary>
    public override string ToString() =>
        Bytes.IsEmpty ? "" : StorageKey.Of(Bucket, Bytes.Span, (Sort?.Bytes ?? default).Span).ToString();

    /// <exception cref="DynamoBadRequestException">The key is empty, or its bucket has no valid name.</exception>
    internal StorageKey ToStorageKey() => _isValid ? StorageKey.FromEncoded(_encoded!)
        : Sort is { Bytes.IsEmpty: true }
            ? throw DynamoBadRequestException.Of(new("the sort key is empty: it must have at least 1 byte", "sort"))
        : throw new DynamoBadRequestException(Bytes.IsEmpty ? "the key is empty: it must have at least 1 byte" : StorageKey.WhyNotBucket(Bucket)!);

    /// <summary>For a caller that does not need the key's own token.</summary>
    internal StorageKey ToStorageKey(Token token) => _isValid ? new(_encoded!, token) : ToStorageKey();

    internal static DynamoKey Of(StorageKey key) => new(key.Bucket, key.Encoded);

    /// <summary>A key from the bytes under which the nodes store it, which nobody changes afterwards.</summary>
    internal static DynamoKey OfEncoded(string bucket, byte[] encoded) => new(bucket, encoded);

    internal static byte[] Utf8Of(string text, string subject)
    {
        var bytes = new byte[LengthOf(text, subject)];
        Strict.GetBytes(text, bytes);
        return bytes;
    }

    private static int LengthOf(string text, string subject = "key")
    {
        ArgumentNullException.ThrowIfNull(text);
        try
        {
            return Strict.GetByteCount(text);
        }
        catch (EncoderFallbackException)
        {
            throw new DynamoBadRequestException($"the {subject} is not valid Unicode: pass it as bytes");
        }
    }
}
