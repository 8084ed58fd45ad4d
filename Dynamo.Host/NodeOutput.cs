using Dynamo.Actors.Telemetry;
using Microsoft.Extensions.Logging;

namespace Dynamo.Host;

/// <summary>
/// All output of a running node: its log and its own messages. Only the queue's thread touches the console, because
/// .NET holds one lock for both standard streams while it writes to either.
/// </summary>
internal sealed class NodeOutput : IDisposable
{
    private readonly TextWriter _output;
    private readonly TextWriter _errors;
    private bool _mayBeMidLine;
    private volatile string? _unwrittenError;

    /// <param name="file">Null: the standard streams.</param>
    public NodeOutput(LogFile? file)
    {
        _output = file ?? Console.Out;
        _errors = file ?? Console.Error;
        Log = new LineLog(line => Write(_output, line));
        Queue = new LogQueue(report => Log.Write(DateTimeOffset.UtcNow, LogLevel.Warning, report, exception: null));
    }

    public LogQueue Queue { get; }

    /// <summary>Writes at once, so it belongs behind the <see cref="Queue"/>.</summary>
    public LineLog Log { get; }

    public void Print(string line, LogLineKind kind = LogLineKind.Ordinary) =>
        Queue.Add(kind, line.Length, () => Write(_output, line));

    /// <summary>Prints why the process ends with an error: in the log, or else at last on standard error.</summary>
    public void PrintError(string reason)
    {
        var line = $"dynamo-host: {reason}";
        _unwrittenError = line;
        Queue.Add(LogLineKind.Exit, line.Length, () =>
        {
            Write(_errors, line);
            _unwrittenError = null;
        });
    }

    public void Dispose()
    {
        Queue.Dispose();
        if (_unwrittenError is { } line) LastResort.Print(line);
    }

    // A disk that fills up may have taken only the start of the previous line.
    private void Write(TextWriter to, string line)
    {
        var text = _mayBeMidLine ? Environment.NewLine + line : line;
        _mayBeMidLine = true;
        to.WriteLine(text);
        _mayBeMidLine = false;
    }
}
