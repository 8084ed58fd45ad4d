using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Core.Backup;

/// <summary>
/// Merges the copies of a partition that several replicas hold, as a get merges their sets: each key comes once, with what any of them knows of it. So a delete that
/// one replica has missed is never overtaken by the value that it deleted.
/// </summary>
internal static class ReplicaMerge
{
    /// <param name="copies">Each in the order of the store.</param>
    /// <param name="modeOf">The treatment of concurrent writes of a key.</param>
    /// <returns>Whole sets, in the same order.</returns>
    public static async IAsyncEnumerable<BackupItem> Of(IReadOnlyList<IAsyncEnumerable<BackupItem>> copies, Func<StorageKey, ConflictMode> modeOf)
    {
        var heads = new List<IAsyncEnumerator<BackupItem>>();
        try
        {
            foreach (var copy in copies) heads.Add(copy.GetAsyncEnumerator());
            var left = new List<IAsyncEnumerator<BackupItem>>();
            foreach (var head in heads)
                if (await head.MoveNextAsync()) left.Add(head);
            while (left.Count > 0)
            {
                var key = left[0].Current.Key;
                foreach (var head in left)
                    if (StorageKey.Compare(head.Current.Key, key) < 0) key = head.Current.Key;
                var (set, mode) = (VersionSet.Empty, modeOf(key));
                for (var i = left.Count - 1; i >= 0; i--)
                {
                    // Slices of one set follow each other.
                    while (left[i].Current.Key == key)
                    {
                        set = set.Merge(left[i].Current.Set, mode);
                        if (await left[i].MoveNextAsync()) continue;
                        left.RemoveAt(i);
                        break;
                    }
                }
                yield return new BackupItem(key, set);
            }
        }
        finally
        {
            foreach (var head in heads) await head.DisposeAsync();
        }
    }
}
