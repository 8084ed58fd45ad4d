using Dynamo.Backup.Targets;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Legacy;
using Dynamo.Storage.Sqlite;
using Dynamo.Storage.Store;

namespace Dynamo.Storage.Disk;

/// <summary>Checks, creates or converts the store in a data folder. A refused store is left unchanged.</summary>
internal sealed class StoreOpener(DataFolder folder, StoreOptions options)
{
    // Earlier releases lock `lock`, which is RocksDB's `LOCK` on a case-insensitive file system.
    private const string LockFile = "node.lock";
    private const string LegacyLockFile = "lock";
    private const string Refill = "move the folder away, and the node's peers fill a new one";

    private readonly string _marker = folder.At(FormatMarker.FileName);

    /// <exception cref="StoreException">The store cannot be used; the message says why.</exception>
    public DiskBackend Open()
    {
        FileStream? folderLock = null;
        try
        {
            if (Directory.CreateDirectory(folder.Path).Parent is { } parent) DiskSync.Sync(parent.FullName);
            folderLock = folder.Lock(LockFile);
            folder.FinishReplacement();
            var backend = OpenOrReplace();
            folder.FinishReplacement();
            backend ??= folder.OpenBackend(options.Engine, isReadOnly: true);
            return new DiskBackend(folder, folderLock, backend, options);
        }
        catch (Exception e)
        {
            folderLock?.Dispose();
            var cause = e is MalformedBytesException ? StoreErrors.Damaged(folder.Path, e.Message) : e;
            if (cause is StoreException { IsOfDisk: false })
                throw new StoreException($"{cause.Message}. It was left as it is: {Refill}", e);
            if (cause is not (IOException or UnauthorizedAccessException)) throw;
            var verb = cause is IOException ? "used" : "written";
            throw new StoreException($"the folder {folder.Path} cannot be {verb} (dynamo.storage.data-dir): {e.Message}", e);
        }
    }

    /// <returns>The store, read-only; or null if a new store waits in staging.</returns>
    private IBackend? OpenOrReplace()
    {
        using var legacyLock = File.Exists(folder.At(LegacyLockFile)) ? folder.Lock(LegacyLockFile) : null;
        var (format, engine) = (FormatMarker.Read(_marker), folder.Engine);
        if (format is > FormatMarker.Current or < FormatMarker.Oldest)
            throw Refusal($"has format {format}; this program reads {FormatMarker.Oldest} to {FormatMarker.Current}");
        if (format < FormatMarker.Current && engine is not null)
            throw Refusal($"has files of two stores: {FormatMarker.FileName} of format {format}, and those of {engine}");
        if (engine is not null) return OpenOrConvert(engine);
        if (format != FormatMarker.Current && folder.ClashingFile is { } foreign)
            throw Refusal($"needs a folder of its own, because RocksDB would take over the file {foreign}: move it away");
        if (format < FormatMarker.Current) Migrate(format.Value);
        else Create();
        return null;
    }

    private IBackend? OpenOrConvert(string engine)
    {
        var backend = folder.OpenBackend(engine, isReadOnly: true);
        try
        {
            var state = StoreState.Read(backend) ?? new StoreState(options.Owner);
            Check(state);
            if (engine == options.Engine) return Interlocked.Exchange(ref backend, null);
            var purpose = $"converting the store {folder.Path} from {engine} to {options.Engine}";
            new StoreBuilder(folder, options).Copy(new BackendSource(backend, state), purpose);
            return null;
        }
        finally
        {
            backend?.Dispose();
        }
    }

    private void Migrate(int format)
    {
        using var connection = Connection.Open(_marker, mayCreate: false);
        connection.KeepsLog = true;
        var source = new LegacyStore(connection, format);
        Check(source.State);
        var purpose = $"converting the store {folder.Path} from format {format} to {FormatMarker.Current}";
        new StoreBuilder(folder, options).Copy(source, $"{purpose} ({options.Engine})");
    }

    private void Create()
    {
        // A write-ahead log without its database, or the reverse, is the remainder of a store.
        var hasRemains = folder.Files.Any(file => file.Extension is ".log" or ".db-wal")
            || (new FileInfo(_marker) is { Exists: true, Length: > 0 } && FormatMarker.Read(_marker) is null);
        if (hasRemains) Check(new StoreState(options.Owner));
        if (new LastCommitFile(folder).Read() is > 0 and var commits)
        {
            options.Log($"the store {folder.Path} was missing or empty, though it had {commits} transactions: "
                + "the node starts empty, and its peers fill it");
        }
        new StoreBuilder(folder, options).CreateEmpty();
    }

    private void Check(StoreState state)
    {
        var (found, expected) = (state.Owner, options.Owner);
        if (found.Cluster != expected.Cluster)
            throw Refusal($"belongs to the cluster '{found.Cluster}', not '{expected.Cluster}' (dynamo.cluster.name)");
        if (found.Node != expected.Node)
        {
            throw Refusal(
                $"belongs to node '{found.Node}', not '{expected.Node}' (dynamo.node.name, dynamo.storage.data-dir)");
        }
        var lost = new LastCommitFile(folder).Read() - state.Commits;
        if (lost <= 0 || options.IsCopy) return;
        throw Refusal(
            $"has lost its last {lost} transactions, and with them acknowledged writes: its write-ahead log is missing "
            + $"or damaged, or this is an old copy. Put the right files back, or {Refill}. Only if no other node has "
            + $"its data, create the empty file {folder.CopyMark}: the node then starts with the remaining data");
    }

    private StoreException Refusal(string reason) =>
        new($"the store {folder.Path} {reason}. It was left as it is") { IsOfDisk = true };
}
