using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Storage.Store;

/// <summary>
/// Recently read or written records and digests, so that a hot key is served without a thread that may block. It is
/// sharded by token, so that readers and the writer seldom wait for the same lock. Thread-safe.
/// </summary>
internal sealed class RecordCache
{
    private const int MaxShards = 16;

    // A smaller shard would not take the largest entries.
    private const int MinShardBytes = 64 << 10;
    private const int MaxDigestBytes = 256 << 20;

    private readonly RecordCacheShard[] _shards;

    /// <param name="capacity">The bytes for records. Digests take up to as many again.</param>
    public RecordCache(int capacity)
    {
        var count = Math.Clamp(capacity / MinShardBytes, 1, MaxShards);
        var digestBytes = Math.Min(capacity, MaxDigestBytes) / count;
        _shards = [.. Enumerable.Range(0, count).Select(_ => new RecordCacheShard(capacity / count, digestBytes))];
    }

    /// <inheritdoc cref="RecordCacheShard.Find"/>
    public Record? Find(StorageKey key) => ShardOf(key).Find(key);

    public bool Has(StorageKey key) => ShardOf(key).Has(key);

    public ulong? FindDigest(StorageKey key) => ShardOf(key).FindDigest(key);

    /// <inheritdoc cref="RecordCacheShard.VersionOf"/>
    public int VersionOf(StorageKey key) => ShardOf(key).VersionOf(key);

    /// <inheritdoc cref="RecordCacheShard.Fill"/>
    public void Fill(StorageKey key, int version, ulong digest, ReadOnlySpan<byte> record) =>
        ShardOf(key).Fill(key, version, digest, record);

    /// <inheritdoc cref="RecordCacheShard.Update"/>
    public void Update(StorageKey key, ulong digest, ReadOnlySpan<byte> record) =>
        ShardOf(key).Update(key, digest, record);

    public void Clear()
    {
        foreach (var shard in _shards) shard.Clear();
    }

    // By the token's middle bits. The high ones name a partition or collection, and the low ones a place in the shard.
    private RecordCacheShard ShardOf(StorageKey key) => _shards[(ushort)(key.Token.Value >> 32) % _shards.Length];
}
