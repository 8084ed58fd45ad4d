using Dynamo.Backup.Format;

namespace Dynamo.Backup.Targets;

/// <summary>Where backups are kept: files in folders, each of which is there as a whole or not at all. Failures are <see cref="BackupException"/>s.</summary>
public interface IBackupTarget : IDisposable
{
    /// <summary>The files of a folder, by name, with the time at which each was written, by the target's clock.</summary>
    /// <remarks>A listing may be stale or incomplete. A read by name must find each file that has been stored.</remarks>
    Task<IReadOnlyDictionary<string, DateTimeOffset>> ListAsync(string folder, CancellationToken cancellation);

    /// <summary>A path for a new file on this machine, which <see cref="StoreAsync"/> takes then.</summary>
    string NewFile();

    /// <summary>Puts a file into the target, and removes it from where it is.</summary>
    /// <remarks>Once a manifest is stored, it and all parts stored before it survive a power loss.</remarks>
    Task StoreAsync(string folder, string name, string file, CancellationToken cancellation);

    Task<Stream> OpenAsync(string folder, string name, CancellationToken cancellation);

    /// <summary>Removes a file, if it is there.</summary>
    Task RemoveAsync(string folder, string name, CancellationToken cancellation);

    /// <summary>Looks a file up by name, without relying on a listing.</summary>
    /// <returns>Null: the file does not exist.</returns>
    internal async Task<StoredFile?> InspectAsync(string folder, string name, CancellationToken cancellation)
    {
        try
        {
            await using var file = await OpenAsync(folder, name, cancellation);
            return new StoredFile();
        }
        catch (BackupException)
        {
            // OpenAsync does not tell a missing file from a failure, so the listing must agree.
            if ((await ListAsync(folder, cancellation)).ContainsKey(name)) throw;
            return null;
        }
    }

    /// <summary>The ids of the lifecycle rules that will archive files of backups, as far as they can be read.</summary>
    internal Task<IReadOnlyList<string>> ArchiveRulesAsync(CancellationToken cancellation) =>
        Task.FromResult<IReadOnlyList<string>>([]);

    /// <summary>The end of the Object Lock retention of a file that is written now; null: it gets none.</summary>
    /// <returns>The highest time: the target may lock files and does not show it, so that no part is reused.</returns>
    internal Task<DateTimeOffset?> NewLockEndAsync(CancellationToken cancellation) => Task.FromResult<DateTimeOffset?>(null);

    /// <summary>Waits one second between two listings.</summary>
    internal Task PauseAsync(CancellationToken cancellation) => Task.Delay(TimeSpan.FromSeconds(1), cancellation);
}
