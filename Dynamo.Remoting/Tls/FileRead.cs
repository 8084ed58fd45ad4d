using System.Diagnostics;
using System.Runtime.ExceptionServices;

namespace Dynamo.Remoting;

/// <summary>One read of a whole file, on a thread of its own, because a network mount may never respond.</summary>
internal sealed class FileRead
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMilliseconds(500);
    private readonly string _path;
    private readonly Thread _reader;
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private byte[] _content = [];
    private ExceptionDispatchInfo? _failure;

    public FileRead(string path)
    {
        _path = path;
        _reader = new Thread(Read) { Name = "dynamo-file", IsBackground = true };
        _reader.Start();
    }

    public bool HasEnded => !_reader.IsAlive;

    /// <summary>Waits until half a second after the start. Throws what the read has thrown.</summary>
    /// <exception cref="TimeoutException">The read goes on.</exception>
    public byte[] Await()
    {
        var left = Timeout - Stopwatch.GetElapsedTime(_startedAt);
        if (!_reader.Join(left > TimeSpan.Zero ? left : TimeSpan.Zero))
            throw new TimeoutException($"reading {_path} has not ended after {Timeout.TotalMilliseconds} ms");
        _failure?.Throw();
        return _content;
    }

    private void Read()
    {
        try
        {
            _content = File.ReadAllBytes(_path);
        }
        catch (Exception e)
        {
            _failure = ExceptionDispatchInfo.Capture(e);
        }
    }
}
