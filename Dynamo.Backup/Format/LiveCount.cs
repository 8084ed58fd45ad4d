using Dynamo.Core.Backup;
using Dynamo.Core.Indexes;
using Dynamo.Core.Ring;

namespace Dynamo.Backup.Format;

/// <summary>
/// Counts the users' live records: those with a sibling that is no tombstone, without index entries. It ignores expiry,
/// so that an unchanged partition keeps its count.
/// </summary>
/// <param name="indexBuckets">See <see cref="IndexBucket.AllOf"/>.</param>
internal sealed class LiveCount(IReadOnlySet<string> indexBuckets)
{
    private StorageKey? _lastCounted;

    public long Records { get; private set; }

    /// <param name="item">A record, or one of its slices, which follow each other.</param>
    public void Add(BackupItem item)
    {
        if (item.Key == _lastCounted || item.Set.Siblings.All(sibling => sibling.IsTombstone)) return;
        if (IndexBucket.IsEntry(item.Key, indexBuckets)) return;
        _lastCounted = item.Key;
        Records++;
    }
}
