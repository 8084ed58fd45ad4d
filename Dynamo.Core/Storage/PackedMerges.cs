using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Storage;

/// <summary>
/// Ordinary sets (<see cref="PackedSet"/>) for a store's own records in buckets with siblings, side by side in one pooled buffer. A store that only copies their bytes takes them without an object for any
/// (docs/decisions/0040). Not thread-safe.
/// </summary>
public sealed class PackedMerges : IDisposable
{
    private readonly int _most;
    private byte[]? _buffer;
    private int _used;

    /// <param name="most">The most merges that are added.</param>
    /// <param name="bytes">The most bytes of their keys and sets together.</param>
    public PackedMerges(int most, int bytes)
    {
        (_most, _used) = (most, most * Unsafe.SizeOf<Entry>());
        _buffer = ArrayPool<byte>.Shared.Rent(_used + bytes);
    }

    public int Count { get; private set; }

    // The entries come first, and then each key with its set.
    private Span<byte> Buffer => _buffer ?? throw new ObjectDisposedException(nameof(PackedMerges));

    private Span<Entry> Entries => MemoryMarshal.Cast<byte, Entry>(Buffer)[.._most];

    /// <summary>Valid until <see cref="Dispose"/>.</summary>
    public PackedMerge this[int index]
    {
        get
        {
            ref readonly var entry = ref Entries[..Count][index];
            var bytes = Buffer[entry.At..];
            var set = new PackedSet(bytes.Slice(entry.KeyBytes, entry.HeadBytes), entry.ClockBytes, bytes.Slice(entry.KeyBytes + entry.HeadBytes, entry.ValueBytes));
            return new PackedMerge(entry.Token, bytes[..entry.KeyBytes], set);
        }
    }

    /// <summary>Reads the key's set if it is an ordinary one.</summary>
    /// <param name="key">Encoded. Neither it nor the set is trusted.</param>
    /// <returns>False: nothing was read.</returns>
    public bool TryAdd(Token token, ReadOnlySpan<byte> key, ref ByteReader from)
    {
        if (!StorageKey.IsEncoded(key) || !PackedSet.TryRead(ref from, out var set)) return false;
        var room = Buffer[_used..];
        key.CopyTo(room);
        set.CopyTo(room[key.Length..]);
        Entries[Count++] = new Entry(token, _used, key.Length, set.Head.Length, set.ClockBytes, set.Value.Length);
        _used += key.Length + set.Length;
        return true;
    }

    /// <summary>As <see cref="Expected.Next"/>.</summary>
    public ReadOnlySpan<Token> NextTokens(int from, Span<Token> room)
    {
        var entries = Entries[from..Math.Min(Count, from + room.Length)];
        for (var i = 0; i < entries.Length; i++) room[i] = entries[i].Token;
        return room[..entries.Length];
    }

    /// <summary>The buffer serves other batches then. Without this call it is only garbage.</summary>
    public void Dispose()
    {
        if (_buffer is not null) ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = null;
    }

    private readonly record struct Entry(Token Token, int At, int KeyBytes, int HeadBytes, int ClockBytes, int ValueBytes);
}

/// <summary>One of <see cref="PackedMerges"/>.</summary>
/// <param name="key">See <see cref="StorageKey.Encoded"/>.</param>
public readonly ref struct PackedMerge(Token token, ReadOnlySpan<byte> key, PackedSet set)
{
    public Token Token { get; } = token;

    public ReadOnlySpan<byte> Key { get; } = key;

    public PackedSet Set { get; } = set;

    /// <summary>That of a record with this set: see <see cref="VersionCodec.Digest(StorageKey, VersionSet)"/>.</summary>
    public ulong Digest() => VersionCodec.Digest(Key, Set);

    public StorageKey CopyKey() => StorageKey.FromEncoded(Key, Token);

    public VersionSet CopySet() => new(Set);

    /// <summary>It keeps nothing of the buffer.</summary>
    public MergeIn Unpacked() => new(new RecordKey(CopyKey()), CopySet(), ConflictMode.Siblings);
}
