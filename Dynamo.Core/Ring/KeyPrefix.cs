namespace Dynamo.Core.Ring;

/// <summary>The keys of a bucket that begin with some bytes, and the items of such keys. Their encodings differ.</summary>
internal sealed class KeyPrefix
{
    /// <param name="plain">See <see cref="StorageKey.EncodedStart"/>; empty: all keys of all buckets.
    /// The result of <see cref="ItemFormat.StartOf"/> matches only items.</param>
    public KeyPrefix(byte[] plain) =>
        (Plain, OfItems) = (plain, plain is [< ItemFormat.Flag, ..] ? ItemFormat.StartOf(plain) : plain);

    public byte[] Plain { get; }

    public byte[] OfItems { get; }

    public bool Matches(StorageKey key) => Matches(key.Encoded);

    public bool Matches(ReadOnlySpan<byte> encoded) => encoded.StartsWith(encoded[0] >= ItemFormat.Flag ? OfItems : Plain);
}
