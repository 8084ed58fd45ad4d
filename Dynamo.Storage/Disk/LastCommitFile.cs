using System.Buffers.Binary;
using Microsoft.Win32.SafeHandles;

namespace Dynamo.Storage.Disk;

/// <summary>
/// The number of the last synced commit, kept outside the back end. RocksDB and SQLite silently drop the rest of a
/// damaged write-ahead log; a store with fewer commits than this number has lost acknowledged writes.
/// </summary>
/// <remarks>Written after the commit and not synced: after a power cut it may be too low, never too high.</remarks>
internal sealed class LastCommitFile(DataFolder folder) : IDisposable
{
    private const int NumberBytes = sizeof(long);

    private readonly string _path = folder.At("last-commit");
    private SafeFileHandle? _file;

    /// <returns>0 if the file is missing or damaged. It holds the number and its complement.</returns>
    public long Read()
    {
        if (!File.Exists(_path) || File.ReadAllBytes(_path) is not { Length: >= 2 * NumberBytes } bytes) return 0;
        var commit = BinaryPrimitives.ReadInt64LittleEndian(bytes);
        return commit == ~BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(NumberBytes)) ? commit : 0;
    }

    /// <param name="sync">Required when the number falls.</param>
    public void Write(long commit, bool sync = false)
    {
        Span<byte> bytes = stackalloc byte[2 * NumberBytes];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, commit);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[NumberBytes..], ~commit);
        try
        {
            _file ??= File.OpenHandle(_path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
            RandomAccess.Write(_file, bytes, 0);
            if (sync) RandomAccess.FlushToDisk(_file);
        }
        catch (IOException) when (!sync)
        {
            // The former number stays, and is still a lower bound.
        }
    }

    /// <summary>Closes the file. The next write opens it again.</summary>
    public void Dispose()
    {
        _file?.Dispose();
        _file = null;
    }
}
