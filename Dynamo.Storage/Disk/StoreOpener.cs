using Dynamo.Backup.Targets;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Legacy;
using Dynamo.Storage.Sqlite;
using Dynamo.Storage.Store;

namespace Dynamo.Storage.Disk;

/// <summary>Inspects the files of a closed store, and runs the step that <see cref="Recovery"/> chooses for them.</summary>
internal sealed class StoreOpener(DataFolder folder, StoreOptions options)
{
    private const string Refill = "move the folder away, and the node's peers fill a new one";
    private const string Rescue = "If no other node has its data, try 'dynamo admin salvage' on the moved folder";

    private readonly string _marker = folder.At(FormatMarker.FileName);

    private string Remedy => $"Put the right files back, or {Refill}. Only if no other node has its data, create the "
        + $"empty file {folder.CopyMark}: the node then starts with the remaining data";

    /// <exception cref="StoreException">The folder cannot be created, or another node runs on it.</exception>
    public FileStream Lock() => Explained(() =>
    {
        // An embedded node has its application's umask, so the folder's mode must keep other users out.
        var created = OperatingSystem.IsWindows() ? Directory.CreateDirectory(folder.Path)
            : Directory.CreateDirectory(folder.Path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        if (created.Parent is { } parent) DiskSync.Sync(parent.FullName);
        return folder.Lock(DataFolder.LockFile);
    });

    /// <summary>Opens the store read-only. Every start and every reopen passes through here.</summary>
    /// <param name="isMarked">The operator has created the file is-a-copy.</param>
    /// <exception cref="StoreException">The store cannot be used; the message says why.</exception>
    public (IBackend Backend, long Commits) Open(StorePhase phase, bool isMarked) => Explained(() =>
    {
        // A step that stages a new store is followed by the inspection of that store.
        for (; ; phase = StorePhase.Reopening)
        {
            folder.FinishReplacement();
            if (InspectAndAct(phase, isMarked) is { } store) return store;
        }
    });

    private (IBackend, long)? InspectAndAct(StorePhase phase, bool isMarked)
    {
        using var legacyLock = File.Exists(folder.At(DataFolder.LegacyLockFile)) ? folder.Lock(DataFolder.LegacyLockFile) : null;
        IDisposable? opened = null;
        try
        {
            var (finding, source, refusal) = Inspect(ref opened, isMarked);
            var builder = new StoreBuilder(folder, options)
            {
                MayLackTail = source is not null && options.MayHaveLostTail(source.State),
            };
            var canCopy = source is not null && builder.WhyNoRoom(source.State.Figures) is null;
            switch (Recovery.Next(phase, finding, isMarked, canCopy))
            {
                case RecoveryStep.Serve when opened is IBackend backend:
                    if (options.RequiresStore) File.Delete(folder.StartEmptyFlag);
                    opened = null;
                    return (backend, source!.State.Commits);
                case RecoveryStep.Create: Create(); break;
                case RecoveryStep.Convert:
                    if (opened is IBackend former) folder.Patch(former, options.Log);
                    builder.Copy(source!, ConversionOf(source!));
                    break;
                case RecoveryStep.Salvage:
                    Interlocked.Exchange(ref opened, null)?.Dispose();
                    Salvage();
                    break;
                default: throw refusal ?? Refusal("was removed or replaced while the node ran: restart the node");
            }
            return null;
        }
        finally
        {
            opened?.Dispose();
        }
    }

    /// <param name="opened">Receives the back end or connection that the source reads from.</param>
    private (Finding, IStoreSource?, StoreException? Refusal) Inspect(ref IDisposable? opened, bool isMarked)
    {
        var (format, engine) = (FormatMarker.Read(_marker), folder.Engine);
        CheckFormat(format, engine);
        IStoreSource? source = null;
        try
        {
            if (engine is not null)
            {
                var backend = folder.OpenBackend(engine, OpenMode.ReadOnly);
                opened = backend;
                source = SourceOf(backend);
            }
            else if (format < FormatMarker.Current)
            {
                var connection = Connection.Open(_marker, mayCreate: false);
                (opened, connection.KeepsLog) = (connection, true);
                source = Owned(new LegacyStore(connection, format.Value));
            }
        }
        catch (StoreException e) when (!e.IsOfDisk && engine is not null)
        {
            var reason = $"{e.Message}: a log or another file is missing or corrupt. It was left as it is. {Remedy}";
            return (Finding.Damage, null, new StoreException(reason, e) { IsOfDisk = true });
        }

        // A write-ahead log without its database, or the reverse, is the remainder of a store.
        var hasRemains = source is not null || folder.Files.Any(file => file.Extension is ".log" or ".db-wal")
            || (format is null && new FileInfo(_marker) is { Exists: true, Length: > 0 });
        var lost = hasRemains ? new LastCommitFile(folder).Read() - (source?.State.Commits ?? 0) : 0;
        var kind = source is null ? Finding.NoStore : engine == options.Engine ? Finding.Intact : Finding.OtherFormat;
        if (lost <= 0 || (isMarked && kind != Finding.Intact)) return (kind, source, null);
        return (Finding.LostCommits, source, Refusal(
            $"has lost its last {lost} transactions, and with them acknowledged writes: its write-ahead log is missing "
            + $"or damaged, or this is an old copy. {Remedy}"));
    }

    private void CheckFormat(int? format, string? engine)
    {
        if (FormatMarker.WhyUnreadable(format, engine) is { } reason) throw Refusal(reason);
        if (engine is null && format is not >= FormatMarker.Current && folder.ClashingFile is { } foreign)
            throw Refusal($"needs a folder of its own, because RocksDB would take over the file {foreign}: move it away");
    }

    private string ConversionOf(IStoreSource source) => $"converting the store {folder.Path} from " + (source is LegacyStore old
        ? $"format {old.Format} to {FormatMarker.Current} ({options.Engine})"
        : $"{folder.Engine} to {options.Engine}");

    private void Salvage()
    {
        using var backend = folder.OpenBackend(folder.Engine!, OpenMode.Salvage);
        folder.Patch(backend, options.Log);
        new StoreBuilder(folder, options) { IsSalvage = true }
            .Copy(SourceOf(backend), $"salvaging the store {folder.Path}, which is marked as a copy");
    }

    private void Create()
    {
        if (options.RequiresStore && folder.WhyNotStartEmpty() is { } reason) throw new StoreException(reason) { IsOfDisk = true };
        if (new LastCommitFile(folder).Read() is > 0 and var commits)
        {
            options.Log($"the store {folder.Path} was missing or empty, though it had {commits} transactions: "
                + "the node starts empty, and its peers fill it");
        }
        new StoreBuilder(folder, options).CreateEmpty();
    }

    private IStoreSource SourceOf(IBackend backend) =>
        Owned(new BackendSource(backend, StoreState.Read(backend) ?? new StoreState(options.Owner)));

    private IStoreSource Owned(IStoreSource source)
    {
        var (found, expected) = (source.State.Owner, options.Owner);
        if (found.Cluster != expected.Cluster)
        {
            var obstacle = options.Rename is { } rename && rename.FormerName == found.Cluster
                ? rename.WhyNot(source.NamedValues().ToDictionary())
                : "to rename a cluster, set dynamo.cluster.former-name to the name that its stores have";
            if (obstacle is not null)
                throw Refusal($"belongs to the cluster '{found.Cluster}', not '{expected.Cluster}' (dynamo.cluster.name): {obstacle}");
        }
        return found.Node == expected.Node ? source : throw Refusal(
            $"belongs to node '{found.Node}', not '{expected.Node}' (dynamo.node.name, dynamo.storage.data-dir)");
    }

    private T Explained<T>(Func<T> open)
    {
        try
        {
            return open();
        }
        catch (Exception e) when (e is MalformedBytesException or StoreException { IsOfDisk: false })
        {
            var cause = e as StoreException ?? StoreErrors.Damaged(folder.Path, e.Message);
            throw new StoreException($"{cause.Message}. It was left as it is: {Refill}. {Rescue}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            var verb = e is IOException ? "used" : "written";
            var cause = Inodes.Explain(folder.Path, e.Message);
            throw new StoreException($"the folder {folder.Path} cannot be {verb} (dynamo.storage.data-dir): {cause}", e);
        }
    }

    private StoreException Refusal(string reason) =>
        new($"the store {folder.Path} {reason}. It was left as it is") { IsOfDisk = true };
}
