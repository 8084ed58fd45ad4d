using System.Runtime.InteropServices;

namespace Dynamo.Bench.Processes;

/// <summary>Pauses, resumes and ends processes. The numbers are those of Linux.</summary>
internal static partial class Signals
{
    private const int Quit = 3, Continue = 18, Stop = 19;

    public static void Pause(int process) => _ = Kill(process, Stop);

    public static void Resume(int process) => _ = Kill(process, Continue);

    public static void SendQuit(int process) => _ = Kill(process, Quit);

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int pid, int signal);
}
