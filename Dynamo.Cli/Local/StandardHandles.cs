using System.Runtime.InteropServices;

namespace Dynamo.Cli.Local;

internal static partial class StandardHandles
{
    private const int StdInput = -10, StdOutput = -11, StdError = -12;
    private const uint HandleFlagInherit = 1;

    /// <summary>
    /// On Windows a child inherits the parent's standard handles even if its own are redirected. A detached node would
    /// then hold open the pipe of a script that reads this program's output.
    /// </summary>
    public static void HideFromChildren()
    {
        if (!OperatingSystem.IsWindows()) return;
        foreach (var stream in (int[])[StdInput, StdOutput, StdError])
            _ = SetHandleInformation(GetStdHandle(stream), HandleFlagInherit, 0);
    }

    [LibraryImport("kernel32.dll")]
    private static partial nint GetStdHandle(int stream);

    [LibraryImport("kernel32.dll")]
    private static partial int SetHandleInformation(nint handle, uint mask, uint flags);
}
