using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Dynamo.Core.Ring;

namespace Dynamo.Storage.Cache;

/// <summary>An encoded record in an <see cref="EntryRing"/>: a header, the key, the record, and unused bytes.</summary>
/// <param name="bytes">Begin with the entry. Empty: there is no entry.</param>
internal readonly ref struct CacheEntry(Span<byte> bytes)
{
    private static readonly int HeaderBytes = Unsafe.SizeOf<EntryHeader>();
    private readonly Span<byte> _bytes = bytes;

    public bool Exists => !_bytes.IsEmpty;

    /// <summary>The bytes that the entry takes in its ring.</summary>
    public int Size => Header.Size;

    public Token Token => Header.Token;

    public ulong Digest => Header.Digest;

    public ReadOnlySpan<byte> Key => _bytes.Slice(HeaderBytes, Header.KeyBytes);

    public ReadOnlySpan<byte> Record => _bytes.Slice(HeaderBytes + Header.KeyBytes, Header.RecordBytes);

    private EntryHeader Header => MemoryMarshal.Read<EntryHeader>(_bytes);

    public static long SizeOf(StorageKey key, ReadOnlySpan<byte> record) =>
        (long)HeaderBytes + key.Encoded.Length + record.Length;

    /// <param name="size">At least <see cref="SizeOf"/>.</param>
    public void Write(int size, StorageKey key, ulong digest, ReadOnlySpan<byte> record)
    {
        var header = new EntryHeader(key.Token, digest, size, (ushort)key.Encoded.Length, (ushort)record.Length);
        MemoryMarshal.Write(_bytes, header);
        key.Encoded.CopyTo(_bytes[HeaderBytes..]);
        record.CopyTo(_bytes[(HeaderBytes + key.Encoded.Length)..]);
    }

    /// <param name="target">May overlap this entry.</param>
    public void CopyTo(CacheEntry target) => _bytes[..Size].CopyTo(target._bytes);

    private readonly record struct EntryHeader(Token Token, ulong Digest, int Size, ushort KeyBytes, ushort RecordBytes);
}
