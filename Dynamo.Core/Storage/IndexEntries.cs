using Dynamo.Core.Ring;

namespace Dynamo.Core.Storage;

/// <summary>A record without its values.</summary>
/// <param name="Bytes">The size of key and record.</param>
/// <param name="LiveUntilMs">When the last value expires; 0: deleted; <see cref="long.MaxValue"/>: never.</param>
internal readonly record struct KeySummary(StorageKey Key, ulong Digest, int Bytes, long LiveUntilMs)
{
    /// <summary>The commit that wrote the record, if it holds only tombstones; otherwise 0.</summary>
    public long DeletedAt { get; init; }

    public bool IsLive(long nowMs) => LiveUntilMs != 0 && nowMs < LiveUntilMs;
}

/// <summary>The keys between two tokens, both included, that follow a key in scan order.</summary>
internal readonly record struct KeyRange(Token First, Token Last, StorageKey? After = null)
{
    public static readonly KeyRange All = new(new Token(0), new Token(ulong.MaxValue));

    public bool Contains(StorageKey key) => key.Token.Value >= First.Value && key.Token.Value <= Last.Value
        && (After is not { } after || StorageKey.Compare(key, after) > 0);
}

/// <summary>The work queues of a store.</summary>
internal enum DueKind : byte
{
    /// <summary>Records with a value that expires, by the earliest expiry in milliseconds since 1970.</summary>
    Expiry,

    /// <summary>Records that hold only tombstones, by the number of the commit that last changed them.</summary>
    Tombstone,

    // The stored queues of feeds have the numbers 2 and 3 (RowKeys).
}

/// <param name="At">The position in the queue; see <see cref="DueKind"/>.</param>
internal readonly record struct DueKey(long At, StorageKey Key);

/// <param name="Keys">Keys that hold a value.</param>
/// <param name="Bytes">The uncompressed size of keys and records, tombstones included.</param>
public readonly record struct BucketSize(string Bucket, long Keys, long Bytes);

/// <summary>The encoded hash trees as of a commit.</summary>
internal sealed record TreeCheckpoint(long Commit, ReadOnlyMemory<byte> Trees);

/// <param name="UsedBytes">The size of the store's files.</param>
/// <param name="FreeBytes">The free space of their file system.</param>
/// <param name="CompactionDebtBytes">Bytes that compactions must rewrite to catch up.</param>
/// <param name="IsStalled">Writes are delayed or stopped until compactions catch up.</param>
internal readonly record struct DiskStats(long UsedBytes, long FreeBytes, long CompactionDebtBytes, bool IsStalled)
{
    /// <summary>Commits take over a second.</summary>
    public bool IsSlow { get; init; }

    /// <summary>Reads, commits and compactions that the disk has failed since the store was opened.</summary>
    public long IoErrors { get; init; }

    /// <summary>An upper estimate of the overwritten and deleted records in blob files.</summary>
    internal long GarbageBytes { get; init; }

    /// <summary>Reads of whole records that the record cache has served since the store was opened.</summary>
    internal long CacheHits { get; init; }

    /// <summary>Reads of whole records that went to the back end instead.</summary>
    internal long CacheMisses { get; init; }
}

/// <param name="Reason">For the operator; null while there is enough room.</param>
internal sealed record DiskSpace(DiskRoom Room, long ReserveBytes, string? Reason)
{
    public static DiskSpace Unlimited { get; } = new(DiskRoom.Enough, 0, null);

    /// <summary>The reason why new values are refused, or null.</summary>
    public string? Refusal => Room >= DiskRoom.Full ? Reason : null;

    /// <summary>The free space beyond the reserve; negative on a full disk.</summary>
    internal long SpareBytes { get; init; }
}
