using System.Runtime.InteropServices;

namespace Dynamo.Bench.Processes;

/// <summary>Lets processes stand still, and go on. The numbers are those of Linux.</summary>
internal static partial class Signals
{
    private const int Continue = 18, Stop = 19;

    public static void Pause(int process) => _ = Kill(process, Stop);

    public static void Resume(int process) => _ = Kill(process, Continue);

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int pid, int signal);
}
