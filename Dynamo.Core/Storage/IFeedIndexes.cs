using System.Collections.Immutable;
using Dynamo.Core.Ring;

namespace Dynamo.Core.Storage;

/// <summary>A store's index of one bucket's records, in the order of their last change.</summary>
/// <param name="Id">Changes whenever the store may reuse commit numbers, or the index is built again.</param>
/// <param name="Since">The first commit of the index. A record of an earlier commit has no row yet.</param>
/// <param name="IsBuilt">Every record of the bucket has a row.</param>
/// <param name="Tombstones">The rows whose records hold only tombstones.</param>
internal sealed record FeedIndex(ulong Id, long Since, bool IsBuilt, long Tombstones);

/// <summary>A place in a feed index: after all rows of earlier commits, and after this commit's rows up to a token.</summary>
internal readonly record struct FeedPosition(ulong Index, long Commit, ulong Token = ulong.MaxValue)
{
    /// <summary>The last commit whose rows are all before this position.</summary>
    public long WholeCommit => Token == ulong.MaxValue ? Commit : Commit - 1;
}

/// <param name="State">Equal for records that read the same, on any replica.</param>
internal readonly record struct FeedRow(StorageKey Key, ulong State)
{
    /// <summary>A burial keeps the digest, but changes the earliest expiry.</summary>
    /// <param name="expiresMs">The earliest expiry of a value; 0: none expires.</param>
    public static ulong StateOf(ulong digest, long expiresMs) => digest + (ulong)expiresMs;
}

/// <param name="IsEnd">No row followed <paramref name="To"/> when the page was read.</param>
internal sealed record FeedRows(ImmutableArray<FeedRow> Rows, FeedPosition To, bool IsEnd);

/// <summary>The indexes behind the change feeds (docs/decisions/feeds-and-indexes.md). Any thread may call.</summary>
internal interface IFeedIndexes
{
    /// <summary>By bucket, as of the last commit. Cheap.</summary>
    IReadOnlyDictionary<string, FeedIndex> All { get; }

    /// <summary>Indexes every later change of the bucket. Its existing records need <see cref="BackfillAsync"/>.</summary>
    Task StartAsync(string bucket);

    /// <summary>Drops the rows. The tombstones stay in the bucket's own queue.</summary>
    Task StopAsync(string bucket);

    /// <summary>Indexes the next page of the bucket's records. Waits for the disk.</summary>
    /// <param name="index">The id of the index when the first page was asked for.</param>
    /// <returns>The key to continue after; null: the index is built, or has been replaced.</returns>
    Task<StorageKey?> BackfillAsync(string bucket, ulong index, StorageKey? after);

    /// <summary>The next rows of completed commits, for about 1 MiB of records. The work is bounded.</summary>
    /// <param name="from">A position of another index, or beyond the last commit, counts as the beginning.</param>
    /// <returns>Null: the bucket has no index, or it was replaced meanwhile.</returns>
    FeedRows? Read(string bucket, FeedPosition from, KeyPrefix prefix, int max);

    /// <returns>The commit of the record's row; 0: the record has none.</returns>
    long CommitOf(StorageKey key);

    /// <summary>Like <see cref="IStorageEngine.ScanDue"/>, for the tombstones that were indexed for a bucket.</summary>
    IReadOnlyList<DueKey> ScanTombstones(string bucket, long upTo, DueKey? after, int max);

    /// <summary>Tells one observer the bucket of each commit that has added rows. It must not block.</summary>
    void Watch(Action<string> observer);
}
