using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Dynamo.Core.Wire;

/// <summary>Bytes that are not what a reader expects: truncated, too long, or of an unknown form.</summary>
internal sealed class MalformedBytesException(string message) : Exception(message);

/// <summary>Reads what <see cref="ByteWriter"/> wrote, and trusts none of it: every length is checked against what is left.</summary>
internal ref struct ByteReader
{
    /// <summary><see cref="KeptBytes"/> up to this length are always a copy.</summary>
    public const int AlwaysCopied = 64 << 10;

    // Empty when the source is lent.
    private readonly ReadOnlyMemory<byte> _source;
    private readonly ReadOnlySpan<byte> _bytes;
    private int _at;

    /// <param name="source">Never changes: what is read may be parts of it.</param>
    public ByteReader(ReadOnlyMemory<byte> source)
        : this(source, source.Span)
    {
    }

    private ByteReader(ReadOnlyMemory<byte> source, ReadOnlySpan<byte> bytes)
    {
        _source = source;
        _bytes = bytes;
    }

    /// <param name="lent">May change after the read: what is read is copied.</param>
    public static ByteReader OfLent(ReadOnlySpan<byte> lent) => new(default, lent);

    /// <summary>The source is one record, whose values live equally long: large ones need no copy.</summary>
    public bool SharesLargeValues { get; init; }

    public readonly int Left => _bytes.Length - _at;

    public readonly bool AtEnd => Left == 0;

    /// <summary>All that is left: a part of the source, to be used before that changes.</summary>
    public readonly ReadOnlySpan<byte> Rest => _bytes[_at..];

    /// <summary>Skips the bytes that are expected next, if they are there.</summary>
    public bool TrySkip(ReadOnlySpan<byte> expected)
    {
        if (!Rest.StartsWith(expected)) return false;
        _at += expected.Length;
        return true;
    }

    public byte Byte()
    {
        if (_at < _bytes.Length) return _bytes[_at++];
        throw Truncated(1);
    }

    public bool Bool() => Byte() switch
    {
        0 => false,
        1 => true,
        var other => throw NoBoolean(other),
    };

    public ulong Fixed64() => BinaryPrimitives.ReadUInt64LittleEndian(InPlace(8));

    public uint Fixed32() => BinaryPrimitives.ReadUInt32LittleEndian(InPlace(4));

    public double Double() => BitConverter.UInt64BitsToDouble(Fixed64());

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public ulong Varint()
    {
        var first = Byte();
        return first < 0x80 ? first : LongVarint(first);
    }

    public long Count()
    {
        var value = Varint();
        return value <= long.MaxValue ? (long)value : throw new MalformedBytesException("a count beyond 2^63");
    }

    public long Signed()
    {
        var value = Varint();
        return (long)(value >> 1) ^ -(long)(value & 1);
    }

    public int Int() => Count() is var value and <= int.MaxValue ? (int)value : throw new MalformedBytesException("a number beyond 2^31");

    /// <summary>The length of a list whose items take at least <paramref name="itemBytes"/> bytes each, so that a forged one allocates nothing.</summary>
    public int ListLength(int itemBytes = 1)
    {
        var length = Varint();
        return length <= (ulong)(Left / Math.Max(1, itemBytes)) ? (int)length : throw TooMany(length);
    }

    /// <summary>A part of the source, never a copy: to be used before the source changes.</summary>
    public ReadOnlySpan<byte> BytesInPlace() => InPlace(ListLength());

    /// <summary>As <see cref="BytesInPlace"/>, for bytes whose number is known.</summary>
    public ReadOnlySpan<byte> InPlace(int count)
    {
        if (count > Left) throw Truncated(count);
        _at += count;
        return _bytes.Slice(_at - count, count);
    }

    /// <summary>A slice of the source, or a copy if that is lent.</summary>
    public ReadOnlyMemory<byte> Bytes()
    {
        var bytes = BytesInPlace();
        return _source.IsEmpty ? bytes.ToArray() : Last(bytes.Length);
    }

    /// <summary>Bytes that are kept for longer than the rest of the source: a copy, unless they are large and most of it, and it is not lent.</summary>
    public ReadOnlyMemory<byte> KeptBytes()
    {
        var bytes = BytesInPlace();
        var isMinor = !SharesLargeValues && bytes.Length <= _source.Length / 2;
        return _source.IsEmpty || bytes.Length <= AlwaysCopied || isMinor ? bytes.ToArray() : Last(bytes.Length);
    }

    public string Text() => BytesInPlace() is { IsEmpty: false } text ? Encoding.UTF8.GetString(text) : "";

    public readonly void End()
    {
        if (!AtEnd) throw LeftOver();
    }

    private ulong LongVarint(byte first)
    {
        var value = first & 0x7fUL;
        for (var shift = 7; shift < 64; shift += 7)
        {
            var b = Byte();
            value |= (ulong)(b & 0x7f) << shift;
            // A number has one form only: forms are compared and hashed as they are.
            if (b < 0x80) return b > 0 ? value : throw new MalformedBytesException("a varint that ends with a zero byte");
        }
        throw new MalformedBytesException("a varint longer than 10 bytes");
    }

    private readonly ReadOnlyMemory<byte> Last(int count) => _source.Slice(_at - count, count);

    // Messages are formatted apart from the reads, which would clear stack space for them at every call.
    private static MalformedBytesException NoBoolean(byte value) => new($"{value} is not a boolean");

    private readonly MalformedBytesException TooMany(ulong items) => new($"a list of {items} items in {Left} bytes");

    private readonly MalformedBytesException LeftOver() => new($"{Left} trailing bytes");

    private readonly MalformedBytesException Truncated(int wanted) => new($"truncated: expected {wanted} bytes, {Left} left");
}
