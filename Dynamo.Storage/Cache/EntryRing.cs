namespace Dynamo.Storage.Cache;

/// <summary>A FIFO queue of entries in a ring buffer. A position counts all bytes that were appended before it.</summary>
internal sealed class EntryRing(long capacity, int maxEntryBytes) : IDisposable
{
    // An entry that begins near the end runs on beyond it, so none is split.
    private readonly NativeArray<byte> _bytes = new(capacity + maxEntryBytes);

    public long Capacity => capacity;

    /// <summary>The position of the oldest entry. Entries before it have left the queue.</summary>
    public long Tail { get; private set; }

    private long Head { get; set; }

    public CacheEntry this[long position] => new(_bytes.Slice(position % capacity, maxEntryBytes));

    public void Prefetch(long position) => _bytes.Prefetch(position % capacity, count: 256);

    public bool HasRoom(int size) => Head - Tail + size <= capacity;

    /// <summary>Call only if the ring <see cref="HasRoom"/>, and then write the entry.</summary>
    /// <returns>The entry's position.</returns>
    public long Append(int size)
    {
        var position = Head;
        Head += size;
        return position;
    }

    /// <returns>The oldest entry, whose bytes last until the next entry is written.</returns>
    public CacheEntry RemoveOldest()
    {
        var oldest = this[Tail];
        Tail += oldest.Size;
        return oldest;
    }

    public void Clear() => Tail = Head;

    public void Dispose() => _bytes.Dispose();
}
