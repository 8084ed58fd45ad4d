using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using Dynamo.Core.Versioning;
using Dynamo.Storage.Store;
using Microsoft.Win32.SafeHandles;

namespace Dynamo.Storage.Disk;

/// <summary>
/// A witness in /dev/shm. A file beside the store would not do: a disk that loses its cache rolls both back together.
/// Without that folder, or after any error, there is no evidence.
/// </summary>
internal sealed class SharedMemoryWitness(DataFolder folder, StoreOwner owner) : ICommitWitness
{
    private const int Bytes = 2 * sizeof(long);

    private readonly string _path = "/dev/shm/dynamo-commit-"
        + $"{XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{owner} {Path.GetFullPath(folder.Path)}")):x16}";

    private SafeFileHandle? _file;
    private bool _isBroken = !OperatingSystem.IsLinux();

    public (StoreId Store, long Commit)? Last
    {
        get
        {
            var bytes = Array.Empty<byte>();
            Try(() => bytes = new FileInfo(_path) is { Exists: true, Length: Bytes } ? File.ReadAllBytes(_path) : []);
            return bytes.Length != Bytes ? null : (
                new StoreId(BinaryPrimitives.ReadUInt64LittleEndian(bytes)),
                BinaryPrimitives.ReadInt64LittleEndian(bytes.AsSpan(sizeof(long))));
        }
        set
        {
            if (value is not { } last || _isBroken || !Try(() => Write(last.Store, last.Commit))) Remove();
        }
    }

    private static bool Try(Action act)
    {
        try
        {
            act();
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private void Write(StoreId store, long commit)
    {
        Span<byte> bytes = stackalloc byte[Bytes];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, store.Value);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[sizeof(long)..], commit);
        _isBroken = true;
        // Every user may write to the folder, so never follow an existing link.
        if (_file is null) File.Delete(_path);
        _file ??= File.OpenHandle(_path, FileMode.CreateNew, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(_file, bytes, 0);
        _isBroken = false;
    }

    // A witness that misses a commit would vouch for a store that has lost it.
    private void Remove()
    {
        if (_isBroken && _file is null) return;
        _file?.Dispose();
        _file = null;
        Try(() => File.Delete(_path));
    }
}
