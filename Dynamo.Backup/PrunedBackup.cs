using Dynamo.Backup.Format;
using Dynamo.Backup.Targets;
using Dynamo.Core.Backup;
using Dynamo.Core.Identity;

namespace Dynamo.Backup;

/// <summary>A backup that keeps a number of backups. It also prunes beforehand, or a full target would stay full.</summary>
internal sealed class PrunedBackup(IBackupTarget target, ClusterIdentity owner, int keep, CancellationToken cancellation)
{
    private Removal _removed = new([], 0);

    /// <inheritdoc cref="OldBackups.AcceptsShrinkage"/>
    public bool AcceptsShrinkage { get; init; }

    /// <inheritdoc cref="OldBackups.KeepsFor"/>
    public TimeSpan KeepsFor { get; init; }

    /// <summary>Makes room and runs the backup. The target has as many complete backups as are to be kept throughout.</summary>
    public async Task<T> RunAsync<T>(Func<Task<T>> backUp)
    {
        try
        {
            return await MakeRoomAndRunAsync(backUp);
        }
        catch (BackupException e) when (e.IsOfWrite && _removed.Held.Count > 0)
        {
            throw new BackupException(
                $"{e.Message.TrimEnd('.')}. Pruning has kept {string.Join(", ", _removed.Held)}, because the backups "
                + "have shrunk by over a quarter. If the target is full and the records were deleted on purpose, pass "
                + Shrinkage.Flag, e);
        }
    }

    /// <param name="made">The name of the new backup.</param>
    /// <returns>All that was removed, and whether the target was in use so that older backups stay.</returns>
    /// <inheritdoc cref="OldBackups.RemoveAsync(string, int)" path="/exception"/>
    public async Task<(Removal Removed, bool IsInUse)> PruneAsync(string made)
    {
        var pruning = new OldBackups(target, cancellation) { AcceptsShrinkage = AcceptsShrinkage, KeepsFor = KeepsFor };
        var removal = Add(await pruning.RemoveAsync(owner.Name, keep, made));
        return (_removed, removal is null);
    }

    private async Task<T> MakeRoomAndRunAsync<T>(Func<Task<T>> backUp)
    {
        var orphans = (await TryMakeRoomAsync(sparesOrphans: true))?.Orphans;
        try
        {
            return await backUp();
        }
        catch (BackupException e) when (e.IsOfWrite && orphans > 0)
        {
            if (await TryMakeRoomAsync(sparesOrphans: false) is null) throw;
            return await backUp();
        }
    }

    private async Task<Removal?> TryMakeRoomAsync(bool sparesOrphans)
    {
        try
        {
            var pruning = new OldBackups(target, cancellation)
            {
                SparesOrphans = sparesOrphans,
                Owner = owner,
                AcceptsShrinkage = AcceptsShrinkage,
                KeepsFor = KeepsFor,
            };
            return Add(await pruning.RemoveAsync(owner.Name, keep));
        }
        catch (BackupException)
        {
            // The backup may fit anyway, and the pruning after it reports the cause.
            return null;
        }
    }

    private Removal? Add(Removal? removal)
    {
        if (removal is null) return null;
        _removed = removal with { Backups = [.. _removed.Backups, .. removal.Backups], Parts = _removed.Parts + removal.Parts };
        return removal;
    }
}
