using System.Buffers.Binary;
using System.Security.Cryptography;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Membership;

/// <summary>The 64-bit hash of an encoded cluster state or ring table. Nodes of different releases compare it.</summary>
internal static class Fingerprint
{
    // Inputs have kilobytes, for which the platform's MD5 is faster than the managed one of tokens.
    public static ulong Of(ByteWriter encoded)
    {
        Span<byte> hash = stackalloc byte[MD5.HashSizeInBytes];
        MD5.HashData(encoded.Written, hash);
        return BinaryPrimitives.ReadUInt64LittleEndian(hash);
    }
}
