using System.Buffers.Binary;
using System.Numerics;

namespace Dynamo.Core.Ring;

/// <summary>
/// MD5 (RFC 1321) for tokens. Every replica hashes the key of every request, and a call into the platform's crypto
/// library costs several times as much as hashing a short key.
/// </summary>
internal static class Md5
{
    private const int BlockBytes = 64;

    private static readonly uint[] Sines = Tabulate();

    /// <summary>The first 8 bytes of the hash, big-endian.</summary>
    public static ulong Prefix(ReadOnlySpan<byte> bytes)
    {
        Span<uint> state = [0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476];
        var rest = bytes;
        for (; rest.Length >= BlockBytes; rest = rest[BlockBytes..]) Mix(state, rest);

        Span<byte> tail = stackalloc byte[2 * BlockBytes];
        rest.CopyTo(tail);
        tail[rest.Length] = 0x80;
        if (rest.Length < BlockBytes - sizeof(long)) tail = tail[..BlockBytes];
        BinaryPrimitives.WriteInt64LittleEndian(tail[^sizeof(long)..], 8L * bytes.Length);
        for (; !tail.IsEmpty; tail = tail[BlockBytes..]) Mix(state, tail);
        return BinaryPrimitives.ReverseEndianness(((ulong)state[1] << 32) | state[0]);
    }

    private static uint[] Tabulate()
    {
        var sines = new uint[64];
        for (var i = 0; i < sines.Length; i++) sines[i] = (uint)(Math.Abs(Math.Sin(i + 1)) * (1L << 32));
        return sines;
    }

    private static void Mix(Span<uint> state, ReadOnlySpan<byte> block)
    {
        ReadOnlySpan<byte> shifts = [7, 12, 17, 22, 5, 9, 14, 20, 4, 11, 16, 23, 6, 10, 15, 21];
        var (a, b, c, d) = (state[0], state[1], state[2], state[3]);
        for (var i = 0; i < 64; i++)
        {
            var (mixed, word) = i switch
            {
                < 16 => ((b & c) | (~b & d), i),
                < 32 => ((d & b) | (~d & c), (5 * i) + 1),
                < 48 => (b ^ c ^ d, (3 * i) + 5),
                _ => (c ^ (b | ~d), 7 * i),
            };
            var sum = a + Sines[i] + BinaryPrimitives.ReadUInt32LittleEndian(block[(4 * (word & 15))..]) + mixed;
            (a, d, c, b) = (d, c, b, b + BitOperations.RotateLeft(sum, shifts[((i >> 4) << 2) | (i & 3)]));
        }
        (state[0], state[1], state[2], state[3]) = (state[0] + a, state[1] + b, state[2] + c, state[3] + d);
    }
}
