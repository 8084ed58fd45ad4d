using Dynamo.Backup.Format;

namespace Dynamo.Backup.Targets;

/// <summary>A folder. A file is written beside its place, and moved there when it is complete and on disk.</summary>
/// <param name="sync">Syncs a file or a directory to disk.</param>
internal sealed class FolderTarget(string root, Action<string> sync) : IBackupTarget
{
    private const string Unfinished = "unfinished";

    // Nobody writes to one file for so long.
    private static readonly TimeSpan Forgotten = TimeSpan.FromHours(6);
    private bool _isReady;

    public Task<IReadOnlyDictionary<string, DateTimeOffset>> ListAsync(string folder, CancellationToken cancellation)
    {
        var path = new DirectoryInfo(Path.Combine(root, folder));
        return Task.FromResult<IReadOnlyDictionary<string, DateTimeOffset>>(
            IfExists(() => path.EnumerateFiles().ToDictionary(f => f.Name, f => new DateTimeOffset(f.LastWriteTimeUtc))) ?? []);
    }

    Task<StoredFile?> IBackupTarget.InspectAsync(string folder, string name, CancellationToken cancellation) =>
        Task.FromResult(IfExists(() =>
        {
            File.GetAttributes(Path.Combine(root, folder, name));
            return new StoredFile();
        }));

    public string NewFile() => Do(() =>
    {
        var folder = Path.Combine(root, Unfinished);
        if (!_isReady)
        {
            // What an interrupted backup has left.
            foreach (var old in Create(new DirectoryInfo(folder)).EnumerateFiles())
                if (TargetLayout.TempFile.IsMatch(old.Name) && DateTime.UtcNow - old.LastWriteTimeUtc > Forgotten)
                    old.Delete();
            _isReady = true;
        }
        return Path.Combine(folder, TargetLayout.NewTempFile());
    });

    public Task StoreAsync(string folder, string name, string file, CancellationToken cancellation)
    {
        Do(() =>
        {
            var place = Directory.CreateDirectory(Path.Combine(root, folder)).FullName;
            sync(file);
            // A manifest must not reach the disk before the parts that it names.
            if (folder == TargetLayout.Manifests)
            {
                sync(Directory.CreateDirectory(Path.Combine(root, TargetLayout.Parts)).FullName);
                sync(root);
            }
            File.Move(file, Path.Combine(place, name), overwrite: true);
            SyncManifests(folder);
            return true;
        });
        return Task.CompletedTask;
    }

    public Task<Stream> OpenAsync(string folder, string name, CancellationToken cancellation) =>
        Task.FromResult<Stream>(Do(() => File.OpenRead(Path.Combine(root, folder, name))));

    public Task RemoveAsync(string folder, string name, CancellationToken cancellation)
    {
        Do(() =>
        {
            File.Delete(Path.Combine(root, folder, name));
            SyncManifests(folder);
            return true;
        });
        return Task.CompletedTask;
    }

    public void Dispose()
    {
    }

    // Pruning deletes parts by the list of manifests, so each change of that list is made durable first.
    // A point must be durable before its successor.
    private void SyncManifests(string folder)
    {
        if (folder is TargetLayout.Manifests or TargetLayout.Points) sync(Path.Combine(root, folder));
    }

    private DirectoryInfo Create(DirectoryInfo folder)
    {
        if (folder.Exists || folder.Parent is not { } parent) return folder;
        Create(parent);
        folder.Create();
        sync(parent.FullName);
        return folder;
    }

    // Exists is also false after an I/O or permission error, which must not pass for a missing file.
    private T? IfExists<T>(Func<T> read)
        where T : class => Do(() =>
    {
        try
        {
            return read();
        }
        catch (IOException e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    });

    private T Do<T>(Func<T> act)
    {
        try
        {
            return act();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new BackupException($"the folder {root} cannot be used: {e.Message}", e);
        }
    }
}
