using System.Diagnostics;
using System.Runtime.InteropServices;
using Dynamo.Host;
using Dynamo.Remoting;

namespace Dynamo.Cli.Feed;

/// <summary>Starts a user's command without this process's own umask, ignored SIGPIPE and scheduling policy.</summary>
internal static partial class UserShell
{
    private const int SigPipe = 13;

    /// <summary>The command reads UTF-8 from a pipe, and shares stdout and stderr.</summary>
    public static Process Start(string command)
    {
        var umask = FileRights.InheritedMask is { } mask ? $"umask 0{Convert.ToString((int)mask, 8)}; " : "";
        var start = OperatingSystem.IsWindows()
            ? new ProcessStartInfo(Path.Combine(Environment.SystemDirectory, "cmd.exe"), $"/d /s /c \"{command}\"")
            : new ProcessStartInfo("/bin/sh", ["-c", umask + command]);
        (start.RedirectStandardInput, start.StandardInputEncoding) = (true, Utf8Console.Encoding);
        if (!OperatingSystem.IsWindows()) CatchSigPipe();
        return BatchScheduling.WithInheritedPolicy(() => Process.Start(start)!);
    }

    // .NET ignores SIGPIPE. A child inherits that and its shell cannot undo it, but a caught signal is reset by exec.
    // Managed code must not run in a signal handler, so getpid serves as a handler that does nothing.
    private static void CatchSigPipe() =>
        _ = SetSignalAction(SigPipe, NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "getpid"));

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint SetSignalAction(int signal, nint action);
}
