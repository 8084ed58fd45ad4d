using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Storage.Cache;

namespace Dynamo.Storage.Store;

/// <summary>The keys of a <see cref="RecordCache"/> that share one lock. Once disposed, it holds nothing.</summary>
internal sealed class RecordCacheShard(long recordBytes, long digestBytes) : IDisposable
{
    private const int Stripes = 4096;

    // A row is copied here under the lock, and decoded outside it.
    [ThreadStatic]
    private static byte[]? t_row;

    private readonly Lock _lock = new();
    private readonly DigestCache _digests = new(digestBytes);
    private readonly S3Fifo _records = new(recordBytes);
    private readonly int[] _versions = new int[Stripes];
    private bool _isDisposed;

    public long Hits => _records.Hits;

    public long Misses => _records.Misses;

    /// <summary>Looks a record up for a read.</summary>
    /// <returns>Null: the record is not cached.</returns>
    public Record? Find(StorageKey key) => Decode(key, isRead: true);

    /// <summary>As <see cref="Find"/>, for a write. It counts as no read.</summary>
    public Record? Peek(StorageKey key) => Decode(key, isRead: false);

    /// <summary>As <see cref="Find"/>, without decoding the record.</summary>
    public bool TryFindEncoded(StorageKey key, out EncodedRecord record) => TryCopy(key, isRead: true, out record);

    // A prefetch cannot fault, so only the one that reads a slot needs the lock.
    public void PrefetchIndex(StorageKey key, bool isDigestOnly)
    {
        if (isDigestOnly) _digests.Prefetch(key);
        else _records.PrefetchSlots(key.Token);
    }

    public void PrefetchRecord(StorageKey key)
    {
        lock (_lock)
        {
            if (!_isDisposed) _records.PrefetchEntry(key.Token);
        }
    }

    public bool Has(StorageKey key)
    {
        lock (_lock) return !_isDisposed && _records.Peek(key).Exists;
    }

    public CachedDigest? FindDigest(StorageKey key)
    {
        lock (_lock) return _isDisposed ? null : _digests.Find(key);
    }

    /// <summary>Call before a read from the back end, and pass the result to <see cref="Fill"/>.</summary>
    public int VersionOf(StorageKey key) => Volatile.Read(ref _versions[key.Token.Value % Stripes]);

    /// <summary>Caches the result of a read, unless a commit may have overtaken the read.</summary>
    /// <param name="record">Empty if there is no record (digest 0), or if only the digest was read.</param>
    public void Fill(StorageKey key, int version, CachedDigest digest, ReadOnlySpan<byte> record, CacheCause cause)
    {
        lock (_lock)
        {
            if (_isDisposed || VersionOf(key) != version) return;
            _digests.Put(key, digest, isRead: cause == CacheCause.Read && digest.Value != 0);
            if (!record.IsEmpty || digest.Value == 0) _records.Put(key, digest.Value, record, cause);
        }
    }

    /// <summary>Caches a committed record. Call before the write is acknowledged.</summary>
    public void Update(StorageKey key, CachedDigest digest, ReadOnlySpan<byte> record)
    {
        lock (_lock)
        {
            if (_isDisposed) return;
            _versions[key.Token.Value % Stripes]++;
            _digests.Put(key, digest, isRead: false);
            _records.Put(key, digest.Value, record, CacheCause.Write);
        }
    }

    public void Clear()
    {
        lock (_lock)
        {
            foreach (ref var version in _versions.AsSpan()) version++;
            _records.Clear();
            _digests.Clear();
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _records.Dispose();
            _digests.Dispose();
        }
    }

    private Record? Decode(StorageKey key, bool isRead) =>
        TryCopy(key, isRead, out var row) ? RecordRows.Decode(key, ByteReader.OfLent(row.Bytes), row.Digest) : null;

    private bool TryCopy(StorageKey key, bool isRead, out EncodedRecord row)
    {
        var copy = t_row ??= new byte[S3Fifo.MaxEntryBytes];
        row = default;
        lock (_lock)
        {
            if (_isDisposed) return false;
            var entry = isRead ? _records.Read(key) : _records.Peek(key);
            if (!entry.Exists) return false;
            entry.Record.CopyTo(copy);
            row = new(entry.Digest, copy.AsSpan(0, entry.Record.Length));
            return true;
        }
    }
}
