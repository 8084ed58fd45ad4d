using System.IO.Hashing;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Storage;

/// <summary>A write as the hash trees see it. It holds no key, so that thousands of them cost no GC time.</summary>
/// <param name="Digests">The XOR of the record's digests before and after the write.</param>
/// <param name="Bucket">See <see cref="BucketOf"/>.</param>
internal readonly record struct RecordChange(Token Token, ulong Digests, ulong Bucket = 0)
{
    public static RecordChange Of(StorageKey key, ulong digests) => new(key.Token, digests, BucketOf(key.Encoded));

    /// <summary>A hash of the bucket name in an encoded key; 0 for the default bucket.</summary>
    public static ulong BucketOf(ReadOnlySpan<byte> encoded) =>
        encoded[1..ItemFormat.HeadBytes(encoded)] is { IsEmpty: false } name ? XxHash3.HashToUInt64(name) : 0;
}
