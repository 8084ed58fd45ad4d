using System.Buffers.Binary;
using System.IO.Hashing;
using Dynamo.Core.Wire;

namespace Dynamo.Storage.Sqlite;

/// <summary>
/// The last four bytes of each stored value. SQLite checks none: without them a bit that flipped on the disk would be served as data, and replicas compare
/// the names of writes, not their values, so that nothing would ever repair it.
/// </summary>
internal static class Checksum
{
    public const int Bytes = 4;

    /// <param name="name">What the value belongs to; a value that is found elsewhere does not fit.</param>
    public static void Append(ByteWriter value, ReadOnlySpan<byte> name) => value.Fixed32(Of(value.Written, name));

    /// <summary>The value without its checksum.</summary>
    /// <exception cref="MalformedBytesException">The checksum does not fit.</exception>
    public static ReadOnlySpan<byte> Checked(ReadOnlySpan<byte> stored, ReadOnlySpan<byte> name)
    {
        if (stored.Length >= Bytes && BinaryPrimitives.ReadUInt32LittleEndian(stored[^Bytes..]) == Of(stored[..^Bytes], name)) return stored[..^Bytes];
        throw new MalformedBytesException("checksum mismatch");
    }

    private static uint Of(ReadOnlySpan<byte> value, ReadOnlySpan<byte> name) => (uint)XxHash3.HashToUInt64(value, (long)XxHash3.HashToUInt64(name));
}
