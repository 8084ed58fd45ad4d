using System.Runtime.CompilerServices;
using Dynamo.Core.Ring;

namespace Dynamo.Storage.Cache;

/// <summary>Why a record enters the cache.</summary>
internal enum CacheCause
{
    /// <summary>A read has missed it.</summary>
    Read,

    /// <summary>A read or a write is about to need it.</summary>
    Preload,

    Write,
}

/// <summary>
/// Encoded records, evicted by S3-FIFO (Yang et al., SOSP 2023). A new record enters a small queue, and moves on to the
/// main queue only if it is read twice, so an import or a scan evicts no hot record. The slot of a record that the small
/// queue has dropped remains for a while as its ghost, and keeps counting. Not thread-safe.
/// </summary>
internal sealed class S3Fifo : IDisposable
{
    public const int MaxEntryBytes = 16 << 10;

    private const int Ways = 8;
    private const int BytesPerSlot = 256;

    // Lets most updates overwrite their entry in place.
    private const int Slack = 32;
    private const int UsesForMain = 2, MaxUses = 3;

    // Bounds the copying for one new entry while the whole main queue is in use.
    private const int MaxReinsertions = 16;

    private readonly uint _sets;
    private readonly NativeArray<Slot> _slots;
    private readonly EntryRing _small;
    private readonly EntryRing _main;
    private readonly int _maxEntryBytes;

    /// <param name="bytes">The memory for the queues and their index.</param>
    public S3Fifo(long bytes)
    {
        _sets = (uint)Math.Max(1, bytes / BytesPerSlot / Ways);
        _slots = new((long)_sets * Ways);
        var queueBytes = bytes - (_slots.Length * Unsafe.SizeOf<Slot>());
        _maxEntryBytes = (int)Math.Min(MaxEntryBytes, bytes / 4);
        _small = new(Math.Max(queueBytes / 10, _maxEntryBytes), _maxEntryBytes);
        _main = new(queueBytes - _small.Capacity, _maxEntryBytes);
    }

    private enum Queue : byte { None, Small, Main }

    /// <summary>The reads that found their record, without a preload for them.</summary>
    public long Hits { get; private set; }

    /// <summary>The reads whose record came from the back end.</summary>
    public long Misses { get; private set; }

    /// <summary>Looks a record up for a read, which counts as a use.</summary>
    public CacheEntry Read(StorageKey key)
    {
        ref var slot = ref SlotOf(key.Token);
        var entry = EntryOf(slot, key);
        if (!entry.Exists) return default;
        if (slot.IsPreloaded) Misses++;
        else Hits++;
        slot = slot with { Uses = OneMore(slot.Uses), IsPreloaded = false };
        return entry;
    }

    public CacheEntry Peek(StorageKey key) => EntryOf(SlotOf(key.Token), key);

    public void PrefetchSlots(Token token) => _slots.Prefetch(StartOf(token), Ways);

    public void PrefetchEntry(Token token)
    {
        ref var slot = ref SlotOf(token);
        if (slot.IsOf(token)) RingOf(slot).Prefetch(slot.Position);
    }

    /// <summary>Afterwards the cache has this record of the key, or none.</summary>
    public void Put(StorageKey key, ulong digest, ReadOnlySpan<byte> record, CacheCause cause)
    {
        if (cause == CacheCause.Read) Misses++;
        ref var slot = ref SlotOf(key.Token);
        var needed = CacheEntry.SizeOf(key, record);
        if (needed + Slack > _maxEntryBytes)
        {
            if (slot.IsOf(key.Token)) slot = default;
            return;
        }

        var uses = UsesAfter(cause, slot, key);
        if (EntryOf(slot, key) is { Exists: true } entry && entry.Size >= needed)
        {
            entry.Write(entry.Size, key, digest, record);
            slot.Uses = uses;
        }
        else
        {
            if (!slot.IsOf(key.Token)) slot = ref VictimFor(key.Token);
            // Making room must not move the former entry of this slot.
            slot = default;
            var size = (int)needed + Slack;
            slot = Admit(key.Token, size, uses);
            RingOf(slot)[slot.Position].Write(size, key, digest, record);
        }
        slot.IsPreloaded = cause == CacheCause.Preload;
    }

    public void Clear()
    {
        _small.Clear();
        _main.Clear();
    }

    public void Dispose()
    {
        _slots.Dispose();
        _small.Dispose();
        _main.Dispose();
    }

    private static byte OneMore(byte uses) => (byte)Math.Min(uses + 1, MaxUses);

    // Only reads are uses. An import reads each key before it writes it, and a feed's consumer may read it afterwards.
    private byte UsesAfter(CacheCause cause, in Slot slot, StorageKey key)
    {
        var isKnown = slot.IsOf(key.Token) && IsKnown(slot);
        var wasAbsent = EntryOf(slot, key) is { Exists: true, Record.IsEmpty: true };
        var uses = isKnown && !wasAbsent ? slot.Uses : (byte)0;
        return cause == CacheCause.Read ? OneMore(uses) : uses;
    }

    // Until the main queue is full it takes every record, so data that fits is cached as soon as it is written.
    private Slot Admit(Token token, int size, byte uses)
    {
        if (_main.HasRoom(size) || (uses >= UsesForMain && TryMakeRoomInMain(size)))
            return new Slot(_main.Append(size), Slot.TagOf(token), Queue.Main, Uses: 0);
        while (!_small.HasRoom(size)) EvictFromSmall();
        return new Slot(_small.Append(size), Slot.TagOf(token), Queue.Small, uses);
    }

    private void EvictFromSmall()
    {
        var position = _small.Tail;
        var oldest = _small.RemoveOldest();
        ref var slot = ref SlotOf(oldest.Token);
        if (slot.IsAt(Queue.Small, position) && slot.Uses >= UsesForMain && TryMakeRoomInMain(oldest.Size))
            MoveToMain(oldest, ref slot, uses: 0);
    }

    private bool TryMakeRoomInMain(int size)
    {
        for (var reinserted = 0; !_main.HasRoom(size);)
        {
            if (reinserted == MaxReinsertions) return false;
            var position = _main.Tail;
            var oldest = _main.RemoveOldest();
            ref var slot = ref SlotOf(oldest.Token);
            if (!slot.IsAt(Queue.Main, position) || slot.Uses == 0) continue;
            MoveToMain(oldest, ref slot, (byte)(slot.Uses - 1));
            reinserted++;
        }
        return true;
    }

    private void MoveToMain(CacheEntry entry, ref Slot slot, byte uses)
    {
        slot = slot with { Queue = Queue.Main, Position = _main.Append(entry.Size), Uses = uses };
        entry.CopyTo(_main[slot.Position]);
    }

    // The token's slot, or else another one of its set.
    private ref Slot SlotOf(Token token)
    {
        var set = SetOf(token);
        foreach (ref var slot in set)
            if (slot.IsOf(token)) return ref slot;
        return ref set[0];
    }

    private ref Slot VictimFor(Token token)
    {
        var set = SetOf(token);
        ref var victim = ref set[0];
        foreach (ref var slot in set)
        {
            if (!IsKnown(slot)) return ref slot;
            if (WorthOf(slot).CompareTo(WorthOf(victim)) < 0) victim = ref slot;
        }
        return ref victim;
    }

    private long StartOf(Token token) => (long)((uint)token.Value % _sets) * Ways;

    private Span<Slot> SetOf(Token token) => _slots.Slice(StartOf(token), Ways);

    private (bool IsLive, byte Uses, bool IsInMain, long Position) WorthOf(in Slot slot) =>
        (IsLive(slot), slot.Uses, slot.Queue == Queue.Main, slot.Position);

    private CacheEntry EntryOf(in Slot slot, StorageKey key)
    {
        if (!slot.IsOf(key.Token) || !IsLive(slot)) return default;
        var entry = RingOf(slot)[slot.Position];
        return entry.Key.SequenceEqual(key.Encoded) ? entry : default;
    }

    private EntryRing RingOf(in Slot slot) => slot.Queue == Queue.Main ? _main : _small;

    private bool IsLive(in Slot slot) => slot.Queue != Queue.None && slot.Position >= RingOf(slot).Tail;

    // Live, or a ghost. A ghost lasts until the small queue has dropped as many bytes as the main queue holds.
    private bool IsKnown(in Slot slot) =>
        slot.Queue == Queue.Small ? slot.Position >= _small.Tail - _main.Capacity : IsLive(slot);

    /// <param name="Tag">Keys that share a set and a tag share the slot, so each evicts the other.</param>
    /// <param name="IsPreloaded">The next read is the one that the back end was read for.</param>
    private record struct Slot(long Position, uint Tag, Queue Queue, byte Uses, bool IsPreloaded = false)
    {
        public static uint TagOf(Token token) => (uint)token.Value ^ (uint)(token.Value >> 32);

        public readonly bool IsOf(Token token) => Tag == TagOf(token) && Queue != Queue.None;

        public readonly bool IsAt(Queue queue, long position) => Queue == queue && Position == position;
    }
}
