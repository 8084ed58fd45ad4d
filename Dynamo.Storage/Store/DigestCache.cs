using System.IO.Hashing;
using System.Security.Cryptography;
using Dynamo.Core.Ring;

namespace Dynamo.Storage.Store;

/// <summary>
/// The digests of recently used keys, in 16 bytes each. All but one replica answer a get with a digest, and millions
/// of digests fit where only thousands of records do. Not thread-safe.
/// </summary>
internal sealed class DigestCache(int bytes)
{
    private const int Ways = 8;
    private const int EntryBytes = 16;

    private readonly Entry[] _entries = new Entry[Math.Max(1, bytes / (Ways * EntryBytes)) * Ways];

    // Secret, so that nobody can construct two keys with one fingerprint.
    private long _seed = NewSeed();

    public ulong? Find(StorageKey key)
    {
        var fingerprint = FingerprintOf(key);
        foreach (var entry in SetOf(key))
            if (entry.Fingerprint == fingerprint) return entry.Digest;
        return null;
    }

    /// <summary>Moves the key to the front of its set. A new key evicts the last entry.</summary>
    public void Put(StorageKey key, ulong digest)
    {
        var (fingerprint, at) = (FingerprintOf(key), 0);
        var set = SetOf(key);
        while (at < Ways - 1 && set[at].Fingerprint != fingerprint) at++;
        set[..at].CopyTo(set[1..]);
        set[0] = new Entry(fingerprint, digest);
    }

    /// <summary>Changes all fingerprints. Zeroing the entries would make untouched pages resident.</summary>
    public void Clear() => _seed = NewSeed();

    private static long NewSeed() => BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));

    private ulong FingerprintOf(StorageKey key) => XxHash3.HashToUInt64(key.Encoded, _seed) ^ key.Token.Value;

    // By the token's low bits: the high ones name a partition, and a node owns only some partitions.
    private Span<Entry> SetOf(StorageKey key) =>
        _entries.AsSpan((int)((uint)key.Token.Value % (uint)(_entries.Length / Ways)) * Ways, Ways);

    private readonly record struct Entry(ulong Fingerprint, ulong Digest);
}
