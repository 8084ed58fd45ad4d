using System.Runtime.InteropServices;
using Dynamo.Core.Storage;

namespace Dynamo.Storage.Disk;

internal static partial class Volume
{
    /// <summary>The size and free space of the file system that holds a folder.</summary>
    public static (long TotalBytes, long FreeBytes) SpaceAt(string folder)
    {
        // On Windows DriveInfo knows only drive letters: no UNC shares, and no volumes that are mounted in a folder.
        if (OperatingSystem.IsWindows())
        {
            return GetDiskFreeSpaceExW(folder.TrimEnd('\\') + '\\', out var free, out var total, out _) != 0
                ? DiskRoomRules.SpaceOf(total, free)
                : throw new IOException($"cannot read the free space of {folder}: {Marshal.GetLastPInvokeErrorMessage()}");
        }
        var drive = new DriveInfo(folder);
        return DiskRoomRules.SpaceOf(drive.TotalSize, drive.AvailableFreeSpace);
    }

    [LibraryImport("kernel32.dll", SetLastError = true, StringMarshalling = StringMarshalling.Utf16)]
    private static partial int GetDiskFreeSpaceExW(string folder, out long available, out long total, out long free);
}
