using System.Runtime.InteropServices;

namespace Dynamo.Host;

/// <summary>What the programs write has data, secrets and passwords in it, wherever it is moved to.</summary>
internal static partial class FileRights
{
    private const UnixFileMode Others =
        UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute | UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;

    /// <summary>The umask that the process started with; null: it has not been changed.</summary>
    public static UnixFileMode? InheritedMask { get; private set; }

    /// <summary>Only this process's user can open the folders and files that it creates from now on. Those that exist keep their rights.</summary>
    public static void DenyOthers()
    {
        if (!OperatingSystem.IsWindows()) InheritedMask ??= SetMask(Others);
    }

    [LibraryImport("libc", EntryPoint = "umask")]
    private static partial UnixFileMode SetMask(UnixFileMode denied);
}
