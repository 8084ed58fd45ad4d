using System.Numerics;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Dynamo.Core.Storage;
using Dynamo.Storage.Backend;
using static Dynamo.Storage.RocksDb.Native;

namespace Dynamo.Storage.RocksDb;

// Blob files keep large records out of compactions (docs/decisions/storage.md).
internal sealed unsafe partial class RocksDbBackend
{
    private const int ForceBlobCollection = 0;
    private const long MinTableFileBytes = 64 << 10;

    // Beyond this, table files hold too little of the data for their compactions to disturb requests.
    private const double MaxPacedExpansion = 5;

    private readonly Lock _blobsLock = new();
    private volatile BlobFiles? _blobs;
    private long _blobsVersion;
    private long _recordFileBytes;
    private int _garbageBacklog;
    private volatile bool _hasDamagedBlob;
    private bool _hasDroppedOneBlob;

    // The failures of one record, and none of a file's header or footer.
    [GeneratedRegex(
        "Blob CRC mismatch|(?:Key|size) mismatch when reading blob|decoding blob record", RegexOptions.None, -1)]
    private static partial Regex DamagedBlob { get; }

    private nint Records => _families[(int)Table.Records];

    public void EnableBlobFiles() => SetOption(Records, "enable_blob_files", "true");

    public BlobGarbage CheckGarbage(long replacedBytes, long spareBytes)
    {
        var garbage = ListBlobs().Garbage(replacedBytes, spareBytes, _memory.TableFileBytes);
        _garbageBacklog = garbage.Backlog;
        return _mode == CompactionMode.Automatic ? garbage : garbage with { Step = GarbageStep.None };
    }

    public void CollectGarbage(GarbageStep step, long spareBytes)
    {
        if (step == GarbageStep.Collect) TryCollect(newest: long.MaxValue, spareBytes, OldBottomFiles);
        else CompactFamilies([Records], OldBottomFiles);
    }

    public IReadOnlyList<FilePatch> FindPatches()
    {
        var family = rocksdb_column_family_handle_get_id(Records);
        return [.. ListBlobs().Files.SelectMany(blob => BlobFrame.PatchesFor(_folder, blob, family))];
    }

    /// <returns>Whether the pass has removed a file.</returns>
    private bool TryCollect(long newest, long spareBytes, byte bottomFiles)
    {
        var blobs = ListBlobs();
        var count = blobs.FilesInPass(newest, _memory.CompactionBytes / 2, spareBytes);
        if (count == 0) return false;
        CompactFamilies([Records], bottomFiles, options =>
        {
            rocksdb_compactoptions_set_blob_garbage_collection_policy(options, ForceBlobCollection);
            var share = Math.Min(1, (count + 0.5) / blobs.Files.Count);
            rocksdb_compactoptions_set_blob_garbage_collection_age_cutoff(options, share);
        });
        return ListBlobs().Files is not [var oldest, ..] || oldest.Number > blobs.Files[0].Number;
    }

    private BlobFiles ListBlobs()
    {
        lock (_blobsLock)
        {
            var version = Property(Records, "current-super-version-number");
            if (version == _blobsVersion && _blobs is { } listed) return listed;
            _blobsVersion = version;
            return _blobs = Property(Records, "num-blob-files") == 0
                ? BlobFiles.None
                : BlobFiles.Parse(TextProperty(Records, "sstables"), Property(Records, "live-sst-files-size"));
        }
    }

    // RocksDB would notice only at a read, and a repair would then drop records that the operator can still put back.
    private void RequireFiles(BlobFiles blobs)
    {
        foreach (var blob in blobs.Files)
        {
            if (new FileInfo(Path.Combine(_folder, blob.Name)) is not { Exists: true } file || file.Length < blob.Bytes)
                throw StoreErrors.Damaged(_folder, $"{blob.Name} is missing or truncated");
        }
    }

    // The repair of a table file rewrites all of its records, so a file must not point to more than it could hold.
    private void FitRecordFiles()
    {
        var bytes = Math.Max(MinTableFileBytes, _memory.TableFileBytes >> BitOperations.Log2((ulong)ListBlobs().Expansion));
        if (bytes != _recordFileBytes) SetOption(Records, "target_file_size_base", $"{_recordFileBytes = bytes}");
    }

    // The status names neither the file nor the key. Only a failed get knows the key.
    // A second bad record starts a search of all, because a damaged extent may hold thousands.
    private DamagedRange? LocateBlob(StoreException damage)
    {
        if (!DamagedBlob.IsMatch(damage.Message)) return null;
        var (first, last) = damage.Row is { } row && !_hasDroppedOneBlob
            ? (row, row)
            : (new byte[sizeof(long)], BitConverter.GetBytes(-1L));
        return new DamagedRange("a blob file", Table.Records, first, last, Bytes: 0) { KeepsFile = true };
    }

    // A filter makes its compaction read every blob, even a damaged one that a newer row has replaced.
    [UnmanagedCallersOnly]
    private static nint CreateRecordFilter(nint self, nint context)
    {
        var backend = (RocksDbBackend)GCHandle.FromIntPtr(self).Target!;
        var isPaced = backend._blobs is { } blobs && (blobs.Files.Count == 0
            || (backend.Pacer.Share < 1 && blobs.Expansion < MaxPacedExpansion && !backend._hasDamagedBlob));
        return isPaced ? backend.CreatePacingFilter() : 0;
    }
}
