using Microsoft.Win32.SafeHandles;

namespace Dynamo.Cli.Output;

internal static class StandardOutput
{
    private const nint Descriptor = 1;

    /// <summary>Opens a stream that throws when its pipe is closed. The console's own stream ignores EPIPE.</summary>
    public static Stream Open()
    {
        if (!Console.IsOutputRedirected || OperatingSystem.IsWindows()) return Console.OpenStandardOutput();
        var output = new FileStream(new SafeFileHandle(Descriptor, ownsHandle: false), FileAccess.Write, bufferSize: 0);
        // A seekable FileStream keeps its own offset, and would overwrite what others write to the same descriptor.
        return output.CanSeek ? Console.OpenStandardOutput() : output;
    }
}
