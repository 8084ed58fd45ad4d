using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Cache;

namespace Dynamo.Storage.Store;

/// <summary>
/// Often read or written records and digests, so that a hot key is served without a thread that may block. It is
/// sharded by token, so that readers and the writer seldom wait for the same lock. Thread-safe.
/// </summary>
internal sealed class RecordCache : IDisposable
{
    private const int MaxShards = 16;

    // A smaller shard would not take the largest entries.
    private const int MinShardBytes = 64 << 10;

    private readonly RecordCacheShard[] _shards;

    public RecordCache(long recordBytes, long digestBytes)
    {
        var count = (int)Math.Clamp(recordBytes / MinShardBytes, 1, MaxShards);
        _shards = [.. Enumerable.Range(0, count).Select(_ => new RecordCacheShard(recordBytes / count, digestBytes / count))];
    }

    /// <inheritdoc cref="S3Fifo.Hits"/>
    public long Hits => _shards.Sum(shard => shard.Hits);

    /// <inheritdoc cref="S3Fifo.Misses"/>
    public long Misses => _shards.Sum(shard => shard.Misses);

    /// <inheritdoc cref="RecordCacheShard.Find"/>
    public Record? Find(StorageKey key) => ShardOf(key).Find(key);

    /// <inheritdoc cref="RecordCacheShard.Peek"/>
    public Record? Peek(StorageKey key) => ShardOf(key).Peek(key);

    /// <inheritdoc cref="RecordCacheShard.TryFindEncoded"/>
    public bool TryFindEncoded(StorageKey key, out EncodedRecord record) => ShardOf(key).TryFindEncoded(key, out record);

    /// <inheritdoc cref="IStorageEngine.Prefetch"/>
    public void Prefetch(IReadOnlyList<StorageKey> keys, bool isDigestOnly)
    {
        for (var i = 0; i < keys.Count; i++) ShardOf(keys[i]).PrefetchIndex(keys[i], isDigestOnly);
        if (isDigestOnly) return;
        for (var i = 0; i < keys.Count; i++) ShardOf(keys[i]).PrefetchRecord(keys[i]);
    }

    public bool Has(StorageKey key) => ShardOf(key).Has(key);

    public ulong? FindDigest(StorageKey key) => ShardOf(key).FindDigest(key)?.Value;

    /// <inheritdoc cref="IStorageEngine.FindLastingDigest"/>
    public ulong? FindLastingDigest(StorageKey key) => ShardOf(key).FindDigest(key) is { IsLasting: true } found ? found.Value : null;

    /// <inheritdoc cref="RecordCacheShard.VersionOf"/>
    public int VersionOf(StorageKey key) => ShardOf(key).VersionOf(key);

    /// <inheritdoc cref="RecordCacheShard.Fill"/>
    public void Fill(StorageKey key, int version, CachedDigest digest, ReadOnlySpan<byte> record, CacheCause cause) =>
        ShardOf(key).Fill(key, version, digest, record, cause);

    /// <inheritdoc cref="RecordCacheShard.Update"/>
    public void Update(StorageKey key, CachedDigest digest, ReadOnlySpan<byte> record) =>
        ShardOf(key).Update(key, digest, record);

    public void Clear()
    {
        foreach (var shard in _shards) shard.Clear();
    }

    public void Dispose()
    {
        foreach (var shard in _shards) shard.Dispose();
    }

    // By the token's middle bits. The high ones name a partition or collection, and the low ones a place in the shard.
    private RecordCacheShard ShardOf(StorageKey key) => _shards[(ushort)(key.Token.Value >> 32) % _shards.Length];
}
