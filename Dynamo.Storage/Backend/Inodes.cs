using System.Runtime.InteropServices;

namespace Dynamo.Storage.Backend;

/// <summary>A file system without free inodes reports "No space left on device", although df shows free space.</summary>
internal static partial class Inodes
{
    // The store's own failed attempts may have returned a few.
    private const ulong MinFree = 8;

    // Positions in Linux's struct statvfs, whose members up to there have 64 bits.
    private const int Total = 5;
    private const int Available = 7;
    private const int StructWords = 32;

    /// <returns>The cause of a failure at the path, with a remark if its file system is out of inodes.</returns>
    public static string Explain(string path, string cause)
    {
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess) return cause;
        Span<ulong> stats = stackalloc ulong[StructWords];
        if (Stat(path, stats) != 0 && Stat(Path.GetDirectoryName(Path.GetFullPath(path)) ?? path, stats) != 0) return cause;
        // A file system that allocates inodes on demand reports a total of 0.
        if (stats[Total] == 0 || stats[Available] >= MinFree) return cause;
        return $"{cause}; the file system is out of inodes, with {stats[Available]} of {stats[Total]} free: "
            + "see 'df -i', and remove small files";
    }

    [LibraryImport("libc", EntryPoint = "statvfs", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Stat(string path, Span<ulong> stats);
}
