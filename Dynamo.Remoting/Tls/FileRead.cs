using System.Runtime.ExceptionServices;

namespace Dynamo.Remoting;

/// <summary>One read of a whole file, on a thread of its own, because a network mount may never respond.</summary>
internal sealed class FileRead
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);
    private readonly string _path;
    private volatile bool _hasEnded;
    private byte[] _content = [];
    private ExceptionDispatchInfo? _failure;

    private FileRead(string path) => _path = path;

    public bool HasEnded => _hasEnded;

    /// <summary>Starts a read, and waits for its end for at most the <see cref="Timeout"/>.</summary>
    public static FileRead Attempt(string path)
    {
        var read = new FileRead(path);
        var reader = new Thread(read.Run) { Name = "dynamo-file", IsBackground = true };
        try
        {
            reader.Start();
            reader.Join(Timeout);
        }
        catch (OutOfMemoryException)
        {
            // The process is at its limit of threads.
            read.Run();
        }
        return read;
    }

    /// <summary>Call once the read has ended. Throws what the read has thrown.</summary>
    public byte[] GetContent()
    {
        _failure?.Throw();
        return _content;
    }

    private void Run()
    {
        try
        {
            _content = File.ReadAllBytes(_path);
        }
        catch (Exception e)
        {
            _failure = ExceptionDispatchInfo.Capture(e);
        }
        _hasEnded = true;
    }
}
