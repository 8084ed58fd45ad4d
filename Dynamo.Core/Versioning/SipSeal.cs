using System.Buffers.Binary;
using Blake3;
using Dynamo.Core.Ring;
using HashDepot;

namespace Dynamo.Core.Versioning;

/// <summary>SipHash-2-4 of a context and its key. It is made for tags of 8 bytes over short inputs, and takes a sixth of the time of BLAKE3 for them.</summary>
internal sealed class SipSeal(ReadOnlySpan<byte> clusterSecret)
{
    private const int KeyBytes = 16;
    private const int MaxStackBytes = 1024;
    private readonly byte[] _key = KeyFor(clusterSecret);

    // The context comes first, since it says itself where it ends: no other context and key have the same bytes.
    public void Write(ReadOnlySpan<byte> context, StorageKey key, Span<byte> tag)
    {
        var length = context.Length + key.Encoded.Length;
        var both = length <= MaxStackBytes ? stackalloc byte[length] : new byte[length];
        context.CopyTo(both);
        key.Encoded.CopyTo(both[context.Length..]);
        BinaryPrimitives.WriteUInt64LittleEndian(tag, SipHash24.Hash64(both, _key));
    }

    // The secret may have any length.
    private static byte[] KeyFor(ReadOnlySpan<byte> clusterSecret)
    {
        using var derived = Hasher.NewDeriveKey("AkkaDynamo contexts, SipHash");
        derived.Update(clusterSecret);
        var key = new byte[KeyBytes];
        derived.Finalize(key);
        return key;
    }
}
