using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Dynamo.Core.Wire;

/// <summary>Writes the project's binary forms (wire, store, context) into one pooled buffer that grows. Not thread-safe.</summary>
internal sealed class ByteWriter
{
    private const int Long = 64 << 10;
    private const int MaxVarintBytes = 10;
    private readonly List<(int At, ReadOnlyMemory<byte> Bytes)> _apart = [];
    private byte[] _buffer;
    private int _length;

    public ByteWriter(int capacity = 256) => _buffer = new byte[capacity];

    /// <summary>All that was written, without what is <see cref="Apart"/>.</summary>
    public ReadOnlySpan<byte> Written => _buffer.AsSpan(0, _length);

    /// <summary>As <see cref="Written"/>; valid until the next write.</summary>
    internal ReadOnlyMemory<byte> WrittenMemory => _buffer.AsMemory(0, _length);

    public int Length => _length;

    /// <summary>Long values are not copied, and belong between the written bytes at these places. Empty unless <see cref="LeavesApart"/>.</summary>
    public IReadOnlyList<(int At, ReadOnlyMemory<byte> Bytes)> Apart => _apart;

    public bool LeavesApart { get; set; }

    public void Clear()
    {
        _length = 0;
        _apart.Clear();
    }

    /// <summary>Takes back all that was written after an earlier <see cref="Length"/>.</summary>
    public void Truncate(int length) => _length = length;

    public byte[] ToArray() => Written.ToArray();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Byte(byte value)
    {
        if (_length == _buffer.Length) Grow(1);
        _buffer[_length++] = value;
    }

    public void Bool(bool value) => Byte(value ? (byte)1 : (byte)0);

    public void Fixed64(ulong value) => BinaryPrimitives.WriteUInt64LittleEndian(Take(8), value);

    public void Fixed32(uint value) => BinaryPrimitives.WriteUInt32LittleEndian(Take(4), value);

    public void Double(double value) => Fixed64(BitConverter.DoubleToUInt64Bits(value));

    /// <summary>An unsigned LEB128 varint: 1 byte below 128, 10 at most.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Varint(ulong value)
    {
        if (value < 0x80) Byte((byte)value);
        else LongVarint(value);
    }

    /// <summary>A number that is never negative.</summary>
    public void Count(long value)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(value);
        Varint((ulong)value);
    }

    /// <summary>A number of either sign; small ones take few bytes (zigzag).</summary>
    public void Signed(long value) => Varint((ulong)((value << 1) ^ (value >> 63)));

    public void Bytes(ReadOnlySpan<byte> value)
    {
        Varint((ulong)value.Length);
        value.CopyTo(Take(value.Length));
    }

    /// <summary>As <see cref="Bytes"/>, for a value that never changes.</summary>
    public void Value(ReadOnlyMemory<byte> value)
    {
        if (!LeavesApart || value.Length <= Long)
        {
            Bytes(value.Span);
            return;
        }
        Varint((ulong)value.Length);
        _apart.Add((_length, value));
    }

    /// <summary>Bytes that say themselves where they end.</summary>
    public void Append(ReadOnlySpan<byte> value) => value.CopyTo(Take(value.Length));

    public void Text(string value)
    {
        // Names, almost always: in one pass.
        if (value.Length < 0x80)
        {
            var start = _length;
            var taken = Take(1 + value.Length);
            taken[0] = (byte)value.Length;
            if (Ascii.FromUtf16(value, taken[1..], out _) == OperationStatus.Done) return;
            _length = start;
        }
        var length = Encoding.UTF8.GetByteCount(value);
        Varint((ulong)length);
        Encoding.UTF8.GetBytes(value, Take(length));
    }

    private void LongVarint(ulong value)
    {
        if (_buffer.Length - _length < MaxVarintBytes) Grow(MaxVarintBytes);
        var (buffer, at) = (_buffer, _length);
        for (; value >= 0x80; value >>= 7) buffer[at++] = (byte)(value | 0x80);
        buffer[at] = (byte)value;
        _length = at + 1;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private Span<byte> Take(int count)
    {
        var at = _length;
        if (_buffer.Length - at < count) Grow(count);
        _length = at + count;
        return _buffer.AsSpan(at, count);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Grow(int count) => Array.Resize(ref _buffer, Math.Max(checked(_length + count), _buffer.Length * 2));
}
