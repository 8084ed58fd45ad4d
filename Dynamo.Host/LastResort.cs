using System.Runtime.InteropServices;
using System.Text;

namespace Dynamo.Host;

/// <summary>Writes a line to standard error while the log is stalled or failing.</summary>
internal static partial class LastResort
{
    private const int StandardError = 2;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>Gives up after a second, because standard error may be stalled too.</summary>
    public static void Print(string line)
    {
        var bytes = Encoding.UTF8.GetBytes(line + Environment.NewLine);
        var writer = new Thread(() => Write(bytes)) { IsBackground = true };
        writer.Start();
        writer.Join(Timeout);
    }

    // On Unix, .NET's console streams share one lock, which a stalled write to standard output holds.
    private static void Write(byte[] bytes)
    {
        if (!OperatingSystem.IsWindows())
        {
            _ = WriteTo(StandardError, bytes, (nuint)bytes.Length);
            return;
        }
        try
        {
            Console.OpenStandardError().Write(bytes);
        }
        catch (IOException)
        {
            // Only the exit code is left.
        }
    }

    [LibraryImport("libc", EntryPoint = "write")]
    private static partial nint WriteTo(int file, ReadOnlySpan<byte> bytes, nuint count);
}
