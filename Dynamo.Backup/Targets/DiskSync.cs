using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Dynamo.Backup.Targets;

/// <summary>fsync by path. .NET cannot open a directory, so this calls libc.</summary>
internal static partial class DiskSync
{
    private const int ReadOnly = 0;
    private const int AccessDenied = 13;
    private const int NotSupported = 22;

    /// <summary>Makes the content of a file, or the entries of a directory, durable.</summary>
    /// <exception cref="IOException">The sync failed.</exception>
    public static void Sync(string path)
    {
        if (!OperatingSystem.IsLinux() && File.Exists(path))
        {
            using var file = File.OpenHandle(path, access: FileAccess.Write);
            RandomAccess.FlushToDisk(file);
        }
        else if (!OperatingSystem.IsWindows())
        {
            var descriptor = Open(path, ReadOnly);
            if (descriptor < 0) ThrowUnless(AccessDenied, path);
            else Sync(descriptor, path);
        }
    }

    private static void Sync(int descriptor, string path)
    {
        using var owner = new SafeFileHandle(descriptor, ownsHandle: true);
        if (Fsync(descriptor) != 0) ThrowUnless(NotSupported, path);
    }

    // The target's parent may be unreadable, and some network file systems cannot sync a directory.
    private static void ThrowUnless(int toleratedForDirectory, string path)
    {
        var error = Marshal.GetLastPInvokeError();
        if (error != toleratedForDirectory || !Directory.Exists(path))
            throw new IOException($"cannot sync {path}: {Marshal.GetPInvokeErrorMessage(error)}");
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Fsync(int descriptor);
}
