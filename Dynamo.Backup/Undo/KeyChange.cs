using Dynamo.Backup.Format;
using Dynamo.Core.Backup;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;

namespace Dynamo.Backup.Undo;

/// <summary>A key whose values differ between two backups. A set is empty if its backup lacks the key.</summary>
internal sealed record KeyChange(StorageKey Key, VersionSet Before, VersionSet After)
{
    /// <param name="earlier">In the order of the store, each key once.</param>
    /// <param name="later">Likewise.</param>
    public static async IAsyncEnumerable<KeyChange> BetweenAsync(
        IAsyncEnumerable<BackupItem> earlier, IAsyncEnumerable<BackupItem> later, long nowMs)
    {
        await foreach (var items in SortedStreams.ByKeyAsync([earlier, later], item => item.Key))
        {
            var (before, after) = (items[0], items[1]);
            var change = new KeyChange((before ?? after)!.Value.Key, before?.Set ?? VersionSet.Empty, after?.Set ?? VersionSet.Empty);
            if (!KeyUndo.AreAlike(change.Before, change.After, nowMs)) yield return change;
        }
    }
}
