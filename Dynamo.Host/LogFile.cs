using System.Runtime.InteropServices;
using System.Text;

namespace Dynamo.Host;

/// <summary>The file of --log. It can be rotated while the node runs: emptied, or moved away and opened again.</summary>
internal sealed partial class LogFile(string path) : TextWriter
{
    // In the numbers of Linux.
    private const int SetFlags = 4;
    private const int Append = 0x400;
    private const int NoSpace = 28;
    private const int QuotaExceeded = 122;

    private const int WindowsDiskFull = unchecked((int)0x80070070);
    private readonly Lock _turn = new();

    // Null: the disk had no room for the file. Each write tries again.
    private StreamWriter? _file = OpenUnlessFull(path);

    public override Encoding Encoding => Encoding.UTF8;

    public override void Write(char value)
    {
        lock (_turn) (_file ??= Open(path)).Write(value);
    }

    public override void WriteLine(string? value)
    {
        lock (_turn) (_file ??= Open(path)).WriteLine(value);
    }

    /// <summary>Goes on in the file that has the log's name now, or in a new one. If that fails, it goes on in the one that it has.</summary>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    /// <exception cref="UnauthorizedAccessException">The file may not be opened.</exception>
    public void Reopen()
    {
        var next = Open(path);
        StreamWriter? former;
        lock (_turn) (former, _file) = (_file, next);
        former?.Dispose();
    }

    private static StreamWriter? OpenUnlessFull(string path)
    {
        try
        {
            return Open(path);
        }
        catch (IOException e) when (e.HResult is NoSpace or QuotaExceeded or WindowsDiskFull)
        {
            return null;
        }
    }

    private static StreamWriter Open(string path)
    {
        var file = new FileStream(path, FileMode.Append, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);
        // .NET looks for the end only once. The system does it at each write, so that a file that was emptied begins anew.
        if (OperatingSystem.IsLinux()) _ = Control(file.SafeFileHandle, SetFlags, Append);
        return new StreamWriter(file) { AutoFlush = true };
    }

    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int Control(SafeHandle file, int command, int flags);
}
