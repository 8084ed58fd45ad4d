using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Dynamo.Cli.Output;

internal static partial class StandardOutput
{
    private const int Descriptor = 1, WindowsStream = -11;
    private const short PollOut = 0x4, PollError = 0x8, PollHangUp = 0x10;
    private const int EPIPE = 32, ErrorBrokenPipe = 109, ErrorNoData = 232, ErrorPipeNotConnected = 233;

    // FILE_PIPE_LOCAL_INFORMATION: its class, its number of fields, and the index and value of NamedPipeState.
    private const int PipeInformation = 24, PipeFields = 10, PipeState = 8, PipeClosing = 4;

    /// <summary>The reader of the pipe has closed it. On Windows the check waits for a write that is in progress.</summary>
    public static bool IsClosed
    {
        get
        {
            if (OperatingSystem.IsWindows())
            {
                var pipe = new int[PipeFields];
                return NtQueryInformationFile(Handle, new nint[2], pipe, PipeFields * sizeof(int), PipeInformation) == 0
                    && pipe[PipeState] == PipeClosing;
            }
            // macOS reports a hang-up only if some event is requested.
            var output = new PollEntry { Descriptor = Descriptor, Events = PollOut, Returned = 0 };
            return Poll(ref output, 1, 0) > 0 && (output.Returned & (PollError | PollHangUp)) != 0;
        }
    }

    /// <summary>The output is neither a terminal nor a file, so its reader may lose what was written.</summary>
    public static bool IsPipe
    {
        get
        {
            using var output = Redirected();
            return output is { CanSeek: false };
        }
    }

    private static nint Handle => OperatingSystem.IsWindows() ? GetStdHandle(WindowsStream) : Descriptor;

    public static bool IsBrokenPipe(IOException e) => OperatingSystem.IsWindows()
        ? (ushort)e.HResult is ErrorBrokenPipe or ErrorNoData or ErrorPipeNotConnected : e.HResult == EPIPE;

    /// <summary>Opens a stream that throws when its pipe is closed. The console's own stream ignores a broken pipe.</summary>
    public static Stream Open() =>
        // A seekable FileStream keeps its own offset, and would overwrite what others write to the same descriptor.
        Redirected() is { CanSeek: false } pipe ? pipe : Console.OpenStandardOutput();

    /// <summary>Writes buffered text, and ends quietly once the pipe's reader, such as `head`, has closed it.</summary>
    public static async Task WriteUntilClosedAsync(Func<StreamWriter, Task> write)
    {
        try
        {
            await using var output = new StreamWriter(Open(), new UTF8Encoding(false), 64 << 10);
            await write(output);
        }
        catch (IOException e) when (IsBrokenPipe(e))
        {
            // The reader has all that it wants.
        }
    }

    /// <summary>Syncs the file that the output is redirected to. It does nothing for a pipe.</summary>
    public static void FlushToDisk()
    {
        using var output = Redirected();
        if (output is { CanSeek: true }) output.Flush(flushToDisk: true);
    }

    public static FileStream StreamOf(nint handle) =>
        new(new SafeFileHandle(handle, ownsHandle: false), FileAccess.Write, bufferSize: 0);

    // A Windows process may have no standard output at all.
    private static FileStream? Redirected() => Console.IsOutputRedirected && Handle > 0 ? StreamOf(Handle) : null;

    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref PollEntry entry, nuint count, int timeoutMs);

    [LibraryImport("kernel32.dll")]
    private static partial nint GetStdHandle(int stream);

    [LibraryImport("ntdll.dll")]
    private static partial int NtQueryInformationFile(nint file, Span<nint> status, Span<int> fields, int bytes, int kind);

    [StructLayout(LayoutKind.Sequential)]
    private struct PollEntry
    {
        public int Descriptor;
        public short Events;
        public short Returned;
    }
}
