using System.Text;

namespace Dynamo.Core.Ring;

/// <summary>A place on the ring: the first 8 bytes, big-endian, of MD5 of the key (section 4.2 of the paper).</summary>
internal readonly record struct Token(ulong Value) : IComparable<Token>
{
    /// <summary>The index of the token's range, when the ring is cut into equal ranges.</summary>
    public int PartitionOf(int partitions) => (int)Math.BigMul(Value, (ulong)partitions, out _);

    public int CompareTo(Token other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString("x16");
}

/// <summary>A bucket's name and a key's bytes, with their token. The bytes stored and hashed are <see cref="Encoded"/>.</summary>
internal readonly struct StorageKey : IEquatable<StorageKey>
{
    public const string DefaultBucket = "default";
    public const int MaxBucketBytes = 64;

    // Also lets tests make two keys that share a token, which they could not find by MD5.
    internal StorageKey(byte[] encoded, Token token) => (Encoded, Token) = (encoded, token);

    private StorageKey(byte[] encoded)
    {
        Encoded = encoded;
        // The paper's token is that of the bare key; a bucket other than the default is part of what is hashed.
        var hash = Md5.Prefix(encoded[0] == 0 ? encoded.AsSpan(1) : encoded);
        Token = new Token(IsItem ? (Md5.Prefix(Collection) & ~ItemFormat.OwnBits) | (hash & ItemFormat.OwnBits) : hash);
    }

    /// <summary>One byte with the bucket name's length (0 for the default bucket), the name in UTF-8, the key.</summary>
    /// <remarks>An item has the <see cref="ItemFormat"/>.</remarks>
    public byte[] Encoded { get; }

    public Token Token { get; }

    public string Bucket => BucketName.IsEmpty ? DefaultBucket : Encoding.UTF8.GetString(BucketName);

    /// <summary>Of an item: the key of its collection.</summary>
    public ReadOnlySpan<byte> Key => IsItem ? ItemFormat.KeyOf(Encoded).Span : Encoded.AsSpan(1 + Encoded[0]);

    /// <summary>The key has a sort key.</summary>
    public bool IsItem => Encoded[0] >= ItemFormat.Flag;

    /// <summary>Empty unless the key is an item.</summary>
    public ReadOnlySpan<byte> SortKey => IsItem ? Encoded.AsSpan(ItemFormat.SortStart(Encoded)) : [];

    /// <summary>The size that dynamo.limits.key-bytes bounds: the key as it is stored, and the sort key.</summary>
    public int KeyBytes => Encoded.Length - ItemFormat.HeadBytes(Encoded) - (IsItem ? ItemFormat.Terminator.Length : 0);

    /// <summary>Of an item: the first bytes of all items in its collection.</summary>
    public ReadOnlySpan<byte> Collection => Encoded.AsSpan(..ItemFormat.SortStart(Encoded));

    /// <summary>Of an item: the tokens that its collection may have, both ends included. They are in one partition.</summary>
    internal (Token First, Token Last) CollectionTokens =>
        (new(Token.Value & ~ItemFormat.OwnBits), new(Token.Value | ItemFormat.OwnBits));

    /// <summary>The first bytes of all plain keys, or of all items, in this key's bucket.</summary>
    public ReadOnlySpan<byte> BucketStart => Encoded.AsSpan(..ItemFormat.HeadBytes(Encoded));

    internal ReadOnlySpan<byte> BucketName => BucketStart[1..];

    /// <summary>The reason why a bucket cannot have the name; null: it can.</summary>
    public static string? WhyNotBucket(string name) => name != DefaultBucket && Encoding.UTF8.GetByteCount(name) is var bytes && bytes is 0 or > MaxBucketBytes
        ? $"a bucket name must be 1 to {MaxBucketBytes} bytes (got {bytes})" : null;

    /// <exception cref="ArgumentException">The bucket's name is empty or longer than <see cref="MaxBucketBytes"/>.</exception>
    public static StorageKey Of(string bucket, ReadOnlySpan<byte> key)
    {
        if (WhyNotBucket(bucket) is { } reason) throw new ArgumentException(reason, nameof(bucket));
        return new StorageKey(EncodedStart(bucket, key));
    }

    /// <summary>The item with a sort key in the collection of this key.</summary>
    /// <param name="sortKey">Empty: the key without a sort key.</param>
    public StorageKey WithSortKey(ReadOnlySpan<byte> sortKey) => Of(Bucket, Key, sortKey);

    /// <param name="sortKey">Empty: the key is no item.</param>
    /// <inheritdoc cref="Of(string, ReadOnlySpan{byte})"/>
    public static StorageKey Of(string bucket, ReadOnlySpan<byte> key, ReadOnlySpan<byte> sortKey) =>
        Of(bucket, key) is var plain && sortKey.IsEmpty ? plain : new(ItemFormat.Encode(plain.Encoded, sortKey));

    /// <summary>The first bytes of all encoded keys of a bucket that begin with some bytes.</summary>
    /// <remarks>Items begin differently: match keys with <see cref="KeyPrefix"/>.</remarks>
    /// <param name="bucket">A valid name.</param>
    public static byte[] EncodedStart(string bucket, ReadOnlySpan<byte> prefix)
    {
        var encoded = EncodedBlank(bucket, prefix.Length);
        prefix.CopyTo(encoded.AsSpan(^prefix.Length));
        return encoded;
    }

    /// <summary>An encoded key whose own bytes, the last ones, are left to the caller.</summary>
    /// <param name="bucket">A valid name.</param>
    public static byte[] EncodedBlank(string bucket, int keyBytes)
    {
        var nameBytes = bucket == DefaultBucket ? 0 : Encoding.UTF8.GetByteCount(bucket);
        var encoded = new byte[1 + nameBytes + keyBytes];
        encoded[0] = (byte)nameBytes;
        if (nameBytes > 0) Encoding.UTF8.GetBytes(bucket, encoded.AsSpan(1));
        return encoded;
    }

    public static StorageKey Of(string key) => Of(DefaultBucket, Encoding.UTF8.GetBytes(key));

    /// <summary>Stands for a place on the ring where a key is wanted for its place only. It is no key of any store.</summary>
    public static StorageKey At(Token place) => new([0, 0], place);

    /// <summary>True when the bytes are a valid <see cref="Encoded"/>.</summary>
    public static bool IsEncoded(ReadOnlySpan<byte> bytes) => bytes switch
    {
        [var nameBytes and <= MaxBucketBytes, ..] => bytes.Length >= 2 + nameBytes,
        [>= ItemFormat.Flag and <= ItemFormat.Flag + MaxBucketBytes, ..] => ItemFormat.IsValid(bytes),
        _ => false,
    };

    /// <exception cref="Wire.MalformedBytesException">The bytes are not an encoded key.</exception>
    public static StorageKey FromEncoded(ReadOnlySpan<byte> encoded) => new(Checked(encoded));

    /// <summary>A key as stored, with the token under which it was stored.</summary>
    /// <inheritdoc cref="FromEncoded(ReadOnlySpan{byte})"/>
    public static StorageKey FromEncoded(ReadOnlySpan<byte> encoded, Token token) => new(Checked(encoded), token);

    /// <summary>The order of a store's scan: by token, then by bytes.</summary>
    public static int Compare(StorageKey a, StorageKey b)
    {
        var byToken = a.Token.CompareTo(b.Token);
        return byToken != 0 ? byToken : a.Encoded.AsSpan().SequenceCompareTo(b.Encoded);
    }

    public bool Equals(StorageKey other) =>
        ReferenceEquals(Encoded, other.Encoded) || (Token == other.Token && Encoded.AsSpan().SequenceEqual(other.Encoded));

    public override bool Equals(object? obj) => obj is StorageKey other && Equals(other);

    public override int GetHashCode() => Token.Value.GetHashCode();

    public static bool operator ==(StorageKey left, StorageKey right) => left.Equals(right);

    public static bool operator !=(StorageKey left, StorageKey right) => !left.Equals(right);

    /// <summary>For people: the key as text where it is printable UTF-8, as hex otherwise.</summary>
    public override string ToString()
    {
        var text = IsItem ? $"{KeyText(Key)}[{KeyText(SortKey)}]" : KeyText(Key);
        return BucketName.IsEmpty ? text : $"{Bucket}/{text}";
    }

    private static byte[] Checked(ReadOnlySpan<byte> encoded) => IsEncoded(encoded) ? encoded.ToArray() : throw new Wire.MalformedBytesException("not an encoded key");

    internal static string KeyText(ReadOnlySpan<byte> key)
    {
        var text = Encoding.UTF8.GetString(key);
        return text.Any(c => char.IsControl(c) || c == '\uFFFD') ? "0x" + Convert.ToHexStringLower(key) : text;
    }
}
