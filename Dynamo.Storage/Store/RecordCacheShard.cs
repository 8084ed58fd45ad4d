using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Storage.Store;

/// <summary>
/// The keys of a <see cref="RecordCache"/> that share one lock. Entries lie encoded in a ring buffer, which costs the
/// garbage collector nothing; new entries overwrite the oldest.
/// </summary>
/// <param name="capacity">The bytes for records.</param>
/// <param name="digestBytes">The bytes for the <see cref="DigestCache"/>.</param>
internal sealed class RecordCacheShard(int capacity, int digestBytes)
{
    private const int Ways = 8;
    private const int BytesPerSlot = 256;
    private const int Stripes = 4096;
    private const int MaxEntryBytes = 16 << 10;
    private const int Slack = 32;
    private static readonly int HeaderBytes = Unsafe.SizeOf<Header>();

    // A row is copied here under the lock, and decoded outside it.
    [ThreadStatic]
    private static byte[]? t_row;

    private readonly Lock _lock = new();
    private readonly DigestCache _digests = new(digestBytes);
    private readonly byte[] _ring = GC.AllocateUninitializedArray<byte>(capacity);
    private readonly Slot[] _slots = new Slot[Math.Max(Ways, 1 << BitOperations.Log2((uint)capacity / BytesPerSlot))];
    private readonly int[] _versions = new int[Stripes];
    private readonly int _maxEntryBytes = Math.Min(MaxEntryBytes, capacity / 4);

    // Positions count all bytes ever appended. An entry is valid while it is within one capacity of the head.
    private long _head = 2L * capacity;

    /// <returns>Null: the record is not cached.</returns>
    public Record? Find(StorageKey key)
    {
        var row = t_row ??= new byte[MaxEntryBytes + Slack];
        Header header;
        lock (_lock)
        {
            var entry = EntryOf(key, SlotOf(key.Token), out header);
            if (entry.IsEmpty) return null;
            entry.Slice(HeaderBytes + header.KeyBytes, header.RecordBytes).CopyTo(row);
        }
        return RecordRows.Decode(key, ByteReader.OfLent(row.AsSpan(0, header.RecordBytes)), header.Digest);
    }

    public bool Has(StorageKey key)
    {
        lock (_lock) return !EntryOf(key, SlotOf(key.Token), out _).IsEmpty;
    }

    public ulong? FindDigest(StorageKey key)
    {
        lock (_lock) return _digests.Find(key);
    }

    /// <summary>Call before a read from the back end, and pass the result to <see cref="Fill"/>.</summary>
    public int VersionOf(StorageKey key) => Volatile.Read(ref _versions[key.Token.Value % Stripes]);

    /// <summary>Caches the result of a read, unless a commit may have overtaken the read.</summary>
    /// <param name="record">Empty if only the digest is known, or if there is no record (digest 0).</param>
    public void Fill(StorageKey key, int version, ulong digest, ReadOnlySpan<byte> record)
    {
        lock (_lock)
        {
            if (VersionOf(key) != version) return;
            if (record.IsEmpty && digest != 0) _digests.Put(key, digest);
            else Put(key, digest, record);
        }
    }

    /// <summary>Caches a committed record. Call before the write is acknowledged.</summary>
    public void Update(StorageKey key, ulong digest, ReadOnlySpan<byte> record)
    {
        lock (_lock)
        {
            _versions[key.Token.Value % Stripes]++;
            Put(key, digest, record);
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            foreach (ref var version in _versions.AsSpan()) version++;
            _head += capacity;
            _digests.Clear();
        }
    }

    private void Put(StorageKey key, ulong digest, ReadOnlySpan<byte> record)
    {
        _digests.Put(key, digest);
        var keyEnd = HeaderBytes + key.Encoded.Length;
        ref var slot = ref SlotOf(key.Token);
        var entry = EntryOf(key, slot, out _);
        if (keyEnd + record.Length > _maxEntryBytes)
        {
            if (!entry.IsEmpty) slot = slot with { Position = 0 };
            return;
        }
        if (entry.Length < keyEnd + record.Length)
        {
            // The slack lets most updates overwrite their entry in place.
            var size = keyEnd + record.Length + Slack;
            if ((_head % capacity) + size > capacity) _head += capacity - (_head % capacity);
            slot = new Slot(key.Token, _head);
            entry = _ring.AsSpan((int)(_head % capacity), size);
            _head += size;
        }
        MemoryMarshal.Write(entry, new Header(digest, entry.Length, key.Encoded.Length, record.Length));
        key.Encoded.CopyTo(entry[HeaderBytes..]);
        record.CopyTo(entry[keyEnd..]);
    }

    // The token's slot, or else the oldest slot of the token's set.
    private ref Slot SlotOf(Token token)
    {
        var set = _slots.AsSpan((int)token.Value & (_slots.Length - Ways), Ways);
        ref var oldest = ref set[0];
        foreach (ref var slot in set)
        {
            if (slot.Token == token) return ref slot;
            if (slot.Position < oldest.Position) oldest = ref slot;
        }
        return ref oldest;
    }

    private Span<byte> EntryOf(StorageKey key, Slot slot, out Header header)
    {
        header = default;
        if (slot.Token != key.Token || slot.Position < _head - capacity) return [];
        var entry = _ring.AsSpan((int)(slot.Position % capacity));
        header = MemoryMarshal.Read<Header>(entry);
        return entry.Slice(HeaderBytes, header.KeyBytes).SequenceEqual(key.Encoded) ? entry[..header.Size] : [];
    }

    private readonly record struct Slot(Token Token, long Position);

    private readonly record struct Header(ulong Digest, int Size, int KeyBytes, int RecordBytes);
}
