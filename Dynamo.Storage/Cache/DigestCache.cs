using System.IO.Hashing;
using System.Security.Cryptography;
using Dynamo.Core.Ring;

namespace Dynamo.Storage.Cache;

/// <param name="Value">0: there is no record.</param>
/// <param name="IsLasting">The record has a value that never expires. False: it has none, or that is unknown.</param>
internal readonly record struct CachedDigest(ulong Value, bool IsLasting = false);

/// <summary>
/// The digests of recently used keys, in 16 bytes each. All but one replica answer a get with a digest, and millions
/// of digests fit where only thousands of records do. Not thread-safe.
/// </summary>
internal sealed class DigestCache(long bytes) : IDisposable
{
    private const int Ways = 8;
    private const int EntryBytes = 16;
    private const ulong Unused = 0;

    private readonly NativeArray<Entry> _entries = new(Math.Max(1, bytes / (Ways * EntryBytes)) * Ways);

    // Secret, so that nobody can construct two keys with one fingerprint.
    private long _seed = NewSeed();

    public CachedDigest? Find(StorageKey key)
    {
        var fingerprint = FingerprintOf(key);
        var set = SetOf(key);
        var way = WayOf(set, fingerprint);
        if (set[way].Fingerprint != fingerprint) return null;
        MoveToFront(set, way);
        return new(set[0].Digest, set[0].IsLasting);
    }

    /// <summary>
    /// A new key evicts the last entry of a full set. Only a read moves it to the front, so an import evicts few digests.
    /// </summary>
    public void Put(StorageKey key, CachedDigest digest, bool isRead)
    {
        var fingerprint = FingerprintOf(key);
        var set = SetOf(key);
        var way = WayOf(set, fingerprint);
        set[way] = new Entry(fingerprint, digest);
        if (isRead) MoveToFront(set, way);
    }

    /// <summary>Changes all fingerprints. Zeroing the entries would make untouched pages resident.</summary>
    public void Clear() => _seed = NewSeed();

    public void Prefetch(StorageKey key) => _entries.Prefetch(StartOf(key), Ways);

    public void Dispose() => _entries.Dispose();

    private static void MoveToFront(Span<Entry> set, int way)
    {
        var entry = set[way];
        set[..way].CopyTo(set[1..]);
        set[0] = entry;
    }

    // The fingerprint's way, or else the first unused one, or else the last.
    private static int WayOf(Span<Entry> set, ulong fingerprint)
    {
        var way = 0;
        while (way < Ways - 1 && set[way].Fingerprint != fingerprint && set[way].Fingerprint != Unused) way++;
        return way;
    }

    private static long NewSeed() => BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));

    // Of 63 bits.
    private ulong FingerprintOf(StorageKey key) =>
        Math.Max(Unused + 1, (XxHash3.HashToUInt64(key.Encoded, _seed) ^ key.Token.Value) >> 1);

    // By the token's low bits: the high ones name a partition, and a node owns only some partitions.
    private long StartOf(StorageKey key) => (uint)key.Token.Value % (_entries.Length / Ways) * Ways;

    private Span<Entry> SetOf(StorageKey key) => _entries.Slice(StartOf(key), Ways);

    private readonly struct Entry(ulong fingerprint, CachedDigest digest)
    {
        private readonly ulong _fingerprintAndFlag = (fingerprint << 1) | (digest.IsLasting ? 1UL : 0);

        public ulong Digest { get; } = digest.Value;

        public ulong Fingerprint => _fingerprintAndFlag >> 1;

        public bool IsLasting => (_fingerprintAndFlag & 1) != 0;
    }
}
