using System.Text.RegularExpressions;
using Dynamo.Backup.Targets;
using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;
using Dynamo.Storage.RocksDb;
using Dynamo.Storage.Sqlite;

namespace Dynamo.Storage.Disk;

/// <summary>The files of a store in dynamo.storage.data-dir. Other files in the folder are left alone.</summary>
internal sealed partial class DataFolder(string path, MemoryBudget memory)
{
    // Earlier releases lock `lock`, which is RocksDB's `LOCK` on a case-insensitive file system.
    public const string LockFile = "node.lock";
    public const string LegacyLockFile = "lock";

    private const string VerifiedName = "new-store.verified";
    private const string SalvagedName = "new-store.salvaged";
    private const string InstallingName = "new-store.installing";

    public string Path => path;

    /// <summary>The operator's mark on a copy: the store starts with the commits that it has, under a new id.</summary>
    public string CopyMark => At("is-a-copy");

    /// <summary>The operator's consent to one start without a store.</summary>
    public string StartEmptyFlag => At("start-empty");

    /// <summary>The refusal of dynamo.storage.require-store, for a folder without a store.</summary>
    public string? WhyNotStartEmpty() => File.Exists(StartEmptyFlag) ? null
        : $"the folder {Path} holds no store, and dynamo.storage.require-store is on: mount the node's volume, "
            + $"or create the empty file {StartEmptyFlag} to start the node empty";

    /// <summary>Where the store that will replace this one is built.</summary>
    public DataFolder Staging => new(At("new-store.building"), memory);

    /// <summary>The whole store that <see cref="FinishReplacement"/> has yet to move here, or null.</summary>
    public DataFolder? Committed => Subfolder(VerifiedName) ?? Subfolder(SalvagedName);

    /// <summary>The files that an interrupted <see cref="FinishReplacement"/> has not moved to the others, or null.</summary>
    public DataFolder? Installing => Subfolder(InstallingName);

    /// <summary>The engine whose files are here, or null.</summary>
    public string? Engine => Files.Select(file => file.Name switch
    {
        SqliteBackend.FileName or $"{SqliteBackend.FileName}-wal" => "sqlite",
        _ => file.Name == "CURRENT" || file.Extension is ".sst" or ".blob" ? "rocksdb" : null,
    }).FirstOrDefault(engine => engine is not null);

    public IEnumerable<FileInfo> Files => new DirectoryInfo(path).GetFiles().Where(f => StoreFile.IsMatch(f.Name));

    /// <summary>A file with a name that RocksDB uses, such as 20260101.log; or null.</summary>
    public string? ClashingFile => Files.FirstOrDefault(file => !char.IsLower(file.Name[0]))?.Name;

    /// <summary>Subfolders with the files of damaged stores, kept until the operator removes them.</summary>
    public string[] DamagedStores => Directory.GetDirectories(path, "damaged-*");

    // Compactions remove files at any time.
    public long Bytes => Files.Sum(file => file.Exists ? file.Length : 0);

    public long FreeBytes => Space.FreeBytes;

    private (long TotalBytes, long FreeBytes) Space => Volume.SpaceAt(System.IO.Path.GetFullPath(path));

    [GeneratedRegex(
        @"^(store\.(db|sqlite)(-wal|-shm)?|snapshot\.db|last-commit|CURRENT|IDENTITY|LOCK|LOG(\.old\.\d+)?"
        + @"|(MANIFEST|OPTIONS)-\d+(\.dbtmp)?|\d+\.(sst|ldb|blob|log|dbtmp))$", RegexOptions.ExplicitCapture, -1)]
    private static partial Regex StoreFile { get; }

    public string At(string name) => System.IO.Path.Combine(path, name);

    public IBackend OpenBackend(string engine, OpenMode mode) => engine == "sqlite"
        ? new SqliteBackend(path, mode)
        : new RocksDbBackend(path, memory with { DiskBytes = Space.TotalBytes }, mode);

    /// <summary>Undoes the damage that costs no record. Call before a copy, which would skip those records.</summary>
    /// <returns>Whether a file was changed.</returns>
    public bool Patch(IBackend backend, Action<string> log)
    {
        var patches = backend.FindPatches().Where(patch => !patch.IsOfResizedFile).ToList();
        foreach (var patch in patches)
        {
            patch.Apply(path);
            log($"the {patch.Part} of {At(patch.Name)} was damaged, and is written again: check the disk");
        }
        return patches.Count > 0;
    }

    /// <exception cref="StoreException">Another process holds the lock.</exception>
    public FileStream Lock(string name)
    {
        try
        {
            return new FileStream(At(name), FileMode.OpenOrCreate, FileAccess.Read, FileShare.None);
        }
        catch (IOException e) when (File.Exists(At(name)))
        {
            throw new StoreException(
                $"another node runs on the folder {path} (dynamo.storage.data-dir): {e.Message.TrimEnd('.')}", e)
            { IsOfDisk = true };
        }
    }

    /// <summary>Keeps the nodes of all releases from starting on the folder. Creates no file.</summary>
    /// <exception cref="StoreException">A node runs on the folder.</exception>
    public IEnumerable<FileStream> ShareLocks() =>
        new DirectoryInfo(path).GetFiles().Where(file => file.Name is LockFile or LegacyLockFile).Select(file =>
        {
            try
            {
                return file.Open(FileMode.Open, FileAccess.Read, FileShare.Read);
            }
            catch (IOException e)
            {
                throw new StoreException($"a node runs on the folder {path}: stop it first ({e.Message.TrimEnd('.')})", e);
            }
        });

    /// <summary>The commit point of a replacement: from here on, the verified store in staging is the store.</summary>
    /// <param name="keepsOld">Some records could not be copied, so the old files move to a subfolder.</param>
    public void CommitStaging(bool keepsOld)
    {
        DiskSync.Sync(Staging.Path);
        Rename(Staging.Path, At(keepsOld ? SalvagedName : VerifiedName));
    }

    /// <summary>
    /// Completes a committed replacement, or discards an uncommitted one. The name of the subfolder records the step,
    /// and each step can be repeated after a crash. No back end may be open.
    /// </summary>
    public void FinishReplacement()
    {
        var (verified, salvaged) = (At(VerifiedName), At(SalvagedName));
        var installing = At(InstallingName);
        DiscardStaging();
        if (Directory.Exists(salvaged))
        {
            var kept = Enumerable.Range(1, int.MaxValue).Select(i => At($"damaged-{i}")).First(d => !Directory.Exists(d));
            MoveAll(Files, Directory.CreateDirectory(kept).FullName);
            Rename(salvaged, installing);
        }
        if (Directory.Exists(verified))
        {
            foreach (var file in Files) file.Delete();
            Rename(verified, installing);
        }
        if (!Directory.Exists(installing)) return;
        MoveAll(new DirectoryInfo(installing).GetFiles(), path);
        Directory.Delete(installing);
        DiskSync.Sync(path);
    }

    public void DiscardStaging()
    {
        if (Directory.Exists(Staging.Path)) Directory.Delete(Staging.Path, recursive: true);
    }

    /// <summary>Checks that the disk has room to flush the write-ahead log, and that it writes and syncs.</summary>
    /// <exception cref="IOException">It has not, or does not.</exception>
    public void ProbeDisk()
    {
        var logBytes = Files.Where(file => file.Exists && file.Extension == ".log").Sum(file => file.Length);
        var needed = logBytes + (1 << 20);
        if (FreeBytes < needed) throw new IOException($"the disk is full: {needed >> 20} MiB must be free");
        var probe = At("disk-probe");
        File.WriteAllBytes(probe, [0]);
        DiskSync.Sync(probe);
        File.Delete(probe);
    }

    private static void MoveAll(IEnumerable<FileInfo> files, string folder)
    {
        foreach (var file in files) file.MoveTo(System.IO.Path.Combine(folder, file.Name), overwrite: true);
        DiskSync.Sync(folder);
    }

    private DataFolder? Subfolder(string name) => Directory.Exists(At(name)) ? new(At(name), memory) : null;

    private void Rename(string from, string to)
    {
        DiskSync.Sync(path);
        Directory.Move(from, to);
        DiskSync.Sync(path);
    }
}
