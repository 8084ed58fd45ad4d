using System.Text;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;
using Dynamo.Storage.Backend;
using Dynamo.Storage.Disk;
using Dynamo.Storage.Legacy;
using Dynamo.Storage.Sqlite;
using Dynamo.Storage.Store;

namespace Dynamo.Storage.Dump;

/// <summary>
/// Opens as much as can be read of a stopped node's store, of any format or engine. It creates and changes no file in the
/// folder, which may be read-only, and keeps nodes from starting on it until it is disposed.
/// </summary>
/// <param name="damaged">Told each part of the store that cannot be read.</param>
internal sealed class StoppedStore(string path, Action<string> damaged) : IDisposable
{
    private static readonly MemoryBudget Memory = new(256 << 20);

    private readonly Stack<IDisposable> _opened = [];

    /// <summary>Stands in for a state that cannot be read.</summary>
    private static StoreState Unknown => new(new StoreOwner("unknown", "unknown"));

    /// <exception cref="StoreException">There is no store, a node runs on it, or none of it can be read.</exception>
    public IStoreSource Open()
    {
        if (!Directory.Exists(path)) throw new StoreException($"there is no folder {path}");
        var folder = new DataFolder(path, Memory);
        foreach (var held in folder.ShareLocks()) Own(held);
        folder = Replacement(folder) ?? folder;
        var (marker, engine) = (folder.At(FormatMarker.FileName), folder.Engine);
        var format = engine is null ? FormatMarker.ReadUntouched(marker) : OrNull(() => FormatMarker.ReadUntouched(marker));
        if (FormatMarker.WhyUnreadable(format, engine) is { } reason) throw new StoreException($"the store {path} {reason}");
        if (engine == "rocksdb" && !HasManifest(folder))
            throw new StoreException($"the store {path} cannot be read without its files CURRENT and MANIFEST-*: put them back");
        if (engine is not null) return OpenBackend(folder, engine);
        return format < FormatMarker.Current ? OpenLegacy(folder, format.Value) : throw new StoreException(
            $"the folder {path} holds no store: name the node's dynamo.storage.data-dir");
    }

    /// <returns>Null: the value is damaged, and that is reported.</returns>
    public T? OrNull<T>(Func<T?> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (e is MalformedBytesException or StoreException { IsOfDisk: false })
        {
            damaged(e.Message);
            return default;
        }
    }

    public void Dispose()
    {
        while (_opened.TryPop(out var opened)) opened.Dispose();
    }

    private static bool HasManifest(DataFolder folder) => File.Exists(folder.At("CURRENT"))
        && folder.Files.Any(file => file.Name.StartsWith("MANIFEST-", StringComparison.Ordinal));

    // The node may have stopped in the middle of DataFolder.FinishReplacement.
    private DataFolder? Replacement(DataFolder folder)
    {
        if (folder.Installing is { } installing) return Overlay(folder.Files.Concat(installing.Files), patches: []);
        return folder.Committed;
    }

    private DataFolder Overlay(IEnumerable<FileInfo> files, IReadOnlyList<FilePatch> patches)
    {
        var overlay = Own(new FolderOverlay());
        overlay.Add(files, patches);
        return new DataFolder(overlay.Path, Memory);
    }

    private LegacyStore OpenLegacy(DataFolder folder, int format)
    {
        var connection = Own(Connection.OpenUntouched(folder.At(FormatMarker.FileName)));
        var store = new LegacyStore(connection, format) { IsSalvage = true };
        var state = OrNull(() => store.State);
        NoteLostCommits(folder, state);
        store.State = state ?? Unknown;
        return store;
    }

    private BackendSource OpenBackend(DataFolder folder, string engine)
    {
        // For a salvage, RocksDB skips damaged logs and missing files without a word, so a strict open comes first.
        var isStrictFirst = engine == "rocksdb" && folder.Path == path;
        if (isStrictFirst) NoteLostCommits(folder, OrNull(() => StrictState(folder, engine)));
        var backend = Own(folder.OpenBackend(engine, OpenMode.Salvage));
        if (backend.FindPatches() is [_, ..] patches)
        {
            _opened.Pop().Dispose();
            backend = Own(Overlay(folder.Files, patches).OpenBackend(engine, OpenMode.Salvage));
        }
        var state = OrNull(() => StoreState.Read(backend));
        if (!isStrictFirst) NoteLostCommits(folder, state);
        return new BackendSource(backend, WithHintOwners(state ?? Unknown, backend));
    }

    private static StoreState? StrictState(DataFolder folder, string engine)
    {
        using var backend = folder.OpenBackend(engine, OpenMode.ReadOnly);
        return StoreState.Read(backend);
    }

    private void NoteLostCommits(DataFolder folder, StoreState? state)
    {
        var lost = new LastCommitFile(folder).Read() - state?.Commits;
        if (lost > 0) damaged($"the write-ahead log is missing or damaged, so up to {lost} of the last transactions are lost");
    }

    // The state may be unreadable, or older than the hints.
    private StoreState WithHintOwners(StoreState state, IBackend backend)
    {
        byte[] from = [0];
        while (OrNull(() => FirstHintOwner(backend, from)) is { } owner)
        {
            if (!state.Hints.ContainsKey(owner)) state.Hints = state.Hints.Add(owner, 0);
            from = RowKeys.PrefixEnd(RowKeys.Owner(owner));
        }
        return state;
    }

    private static NodeId? FirstHintOwner(IBackend backend, byte[] from)
    {
        NodeId? owner = null;
        backend.Scan(Table.Hints, from, [byte.MaxValue], (key, _) =>
        {
            owner = new NodeId(Encoding.UTF8.GetString(key[..key.IndexOf((byte)0)]));
            return false;
        });
        return owner;
    }

    private T Own<T>(T opened)
        where T : IDisposable
    {
        _opened.Push(opened);
        return opened;
    }
}
