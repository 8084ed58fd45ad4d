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
        await using var before = earlier.GetAsyncEnumerator();
        await using var after = later.GetAsyncEnumerator();
        var (hasBefore, hasAfter) = (await before.MoveNextAsync(), await after.MoveNextAsync());
        while (hasBefore || hasAfter)
        {
            var order = !hasBefore ? 1 : !hasAfter ? -1 : StorageKey.Compare(before.Current.Key, after.Current.Key);
            var change = new KeyChange(
                order <= 0 ? before.Current.Key : after.Current.Key,
                order <= 0 ? before.Current.Set : VersionSet.Empty,
                order >= 0 ? after.Current.Set : VersionSet.Empty);
            if (!KeyUndo.AreAlike(change.Before, change.After, nowMs)) yield return change;
            if (order <= 0) hasBefore = await before.MoveNextAsync();
            if (order >= 0) hasAfter = await after.MoveNextAsync();
        }
    }
}
