using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Dynamo.Cli.Output;

internal static partial class StandardOutput
{
    private const nint Descriptor = 1;
    private const short PollError = 0x8;
    private const short PollHangUp = 0x10;

    /// <summary>The reader of the pipe has closed it. Always false on Windows.</summary>
    public static bool IsClosed
    {
        get
        {
            var output = new PollEntry { Descriptor = (int)Descriptor, Events = 0, Returned = 0 };
            return !OperatingSystem.IsWindows() && Poll(ref output, 1, 0) > 0
                && (output.Returned & (PollError | PollHangUp)) != 0;
        }
    }

    /// <summary>Opens a stream that throws when its pipe is closed. The console's own stream ignores EPIPE.</summary>
    public static Stream Open()
    {
        if (!Console.IsOutputRedirected || OperatingSystem.IsWindows()) return Console.OpenStandardOutput();
        var output = new FileStream(new SafeFileHandle(Descriptor, ownsHandle: false), FileAccess.Write, bufferSize: 0);
        // A seekable FileStream keeps its own offset, and would overwrite what others write to the same descriptor.
        return output.CanSeek ? Console.OpenStandardOutput() : output;
    }

    /// <summary>Syncs the file that the output is redirected to. It does nothing for a pipe, or on Windows.</summary>
    public static void FlushToDisk()
    {
        if (!Console.IsOutputRedirected || OperatingSystem.IsWindows()) return;
        using var handle = new SafeFileHandle(Descriptor, ownsHandle: false);
        RandomAccess.FlushToDisk(handle);
    }

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref PollEntry entry, nuint count, int timeoutMs);

    [StructLayout(LayoutKind.Sequential)]
    private struct PollEntry
    {
        public int Descriptor;
        public short Events;
        public short Returned;
    }
}
