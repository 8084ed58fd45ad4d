using Dynamo.Backup.Format;

namespace Dynamo.Backup.Targets;

/// <summary>Where backups are kept: files in folders, each of which is there as a whole or not at all. Failures are <see cref="BackupException"/>s.</summary>
public interface IBackupTarget : IDisposable
{
    /// <summary>The files of a folder, by name, with the time at which each was written, by the target's clock.</summary>
    Task<IReadOnlyDictionary<string, DateTimeOffset>> ListAsync(string folder, CancellationToken cancellation);

    /// <summary>A path for a new file on this machine, which <see cref="StoreAsync"/> takes then.</summary>
    string NewFile();

    /// <summary>Puts a file into the target, and removes it from where it is.</summary>
    /// <remarks>Once a manifest is stored, it and all parts stored before it survive a power loss.</remarks>
    Task StoreAsync(string folder, string name, string file, CancellationToken cancellation);

    Task<Stream> OpenAsync(string folder, string name, CancellationToken cancellation);

    /// <summary>Removes a file, if it is there.</summary>
    Task RemoveAsync(string folder, string name, CancellationToken cancellation);
}
