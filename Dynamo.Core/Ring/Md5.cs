using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;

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
        var (a, b, c, d) = (state[0], state[1], state[2], state[3]);
        for (var i = 0; i < 16; i += 4)
        {
            a = b + BitOperations.RotateLeft(a + Term(block, i, 1, 0) + (d ^ (b & (c ^ d))), 7);
            d = a + BitOperations.RotateLeft(d + Term(block, i + 1, 1, 0) + (c ^ (a & (b ^ c))), 12);
            c = d + BitOperations.RotateLeft(c + Term(block, i + 2, 1, 0) + (b ^ (d & (a ^ b))), 17);
            b = c + BitOperations.RotateLeft(b + Term(block, i + 3, 1, 0) + (a ^ (c & (d ^ a))), 22);
        }
        for (var i = 16; i < 32; i += 4)
        {
            a = b + BitOperations.RotateLeft(a + Term(block, i, 5, 1) + (c ^ (d & (b ^ c))), 5);
            d = a + BitOperations.RotateLeft(d + Term(block, i + 1, 5, 1) + (b ^ (c & (a ^ b))), 9);
            c = d + BitOperations.RotateLeft(c + Term(block, i + 2, 5, 1) + (a ^ (b & (d ^ a))), 14);
            b = c + BitOperations.RotateLeft(b + Term(block, i + 3, 5, 1) + (d ^ (a & (c ^ d))), 20);
        }
        for (var i = 32; i < 48; i += 4)
        {
            a = b + BitOperations.RotateLeft(a + Term(block, i, 3, 5) + (b ^ c ^ d), 4);
            d = a + BitOperations.RotateLeft(d + Term(block, i + 1, 3, 5) + (a ^ b ^ c), 11);
            c = d + BitOperations.RotateLeft(c + Term(block, i + 2, 3, 5) + (d ^ a ^ b), 16);
            b = c + BitOperations.RotateLeft(b + Term(block, i + 3, 3, 5) + (c ^ d ^ a), 23);
        }
        for (var i = 48; i < 64; i += 4)
        {
            a = b + BitOperations.RotateLeft(a + Term(block, i, 7, 0) + (c ^ (b | ~d)), 6);
            d = a + BitOperations.RotateLeft(d + Term(block, i + 1, 7, 0) + (b ^ (a | ~c)), 10);
            c = d + BitOperations.RotateLeft(c + Term(block, i + 2, 7, 0) + (a ^ (d | ~b)), 15);
            b = c + BitOperations.RotateLeft(b + Term(block, i + 3, 7, 0) + (d ^ (c | ~a)), 21);
        }
        (state[0], state[1], state[2], state[3]) = (state[0] + a, state[1] + b, state[2] + c, state[3] + d);
    }

    // Each round takes the block's words in an order of its own.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static uint Term(ReadOnlySpan<byte> block, int step, int stride, int offset) =>
        Sines[step] + BinaryPrimitives.ReadUInt32LittleEndian(block[(4 * (((stride * step) + offset) & 15))..]);
}
