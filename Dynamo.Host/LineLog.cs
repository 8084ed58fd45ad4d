using Dynamo.Actors.Telemetry;
using Dynamo.Hosting;
using Microsoft.Extensions.Logging;

namespace Dynamo.Host;

/// <summary>
/// Logs one line per event: time, level, and Akka.NET's source and text. An error's stack trace follows, indented.
/// </summary>
internal sealed class LineLog(Action<string> writeLine) : ILoggerProvider, ILogger
{
    public void AddTo(ILoggingBuilder logging)
    {
        logging.AddProvider(this);
        // The level is set in the node's own file: akka.loglevel.
        logging.SetMinimumLevel(LogLevel.Trace);
        // The process itself prints one line in place of what these loggers would write.
        logging.AddFilter("Microsoft", LogLevel.None);
        logging.AddFilter("Akka.Hosting", LogLevel.None);
        logging.AddFilter("Dynamo.Hosting.NodeService", LogLevel.None);
    }

    public ILogger CreateLogger(string categoryName) => this;

    public void Dispose()
    {
    }

    public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel != LogLevel.None;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Write((state as LogEntry)?.Time ?? DateTimeOffset.UtcNow, logLevel, formatter(state, exception), exception);

    public void Write(DateTimeOffset time, LogLevel level, string text, Exception? exception)
    {
        var cause = exception is null ? "" : $": {exception.GetType().Name}: {PlainText.Of(exception.Message)}";
        var stack = exception?.StackTrace is { } frames ? $"{Environment.NewLine}{frames}" : "";
        writeLine($"{time:yyyy-MM-dd HH:mm:ss.fff} {Name(level)} {PlainText.Of(text)}{cause}{stack}");
    }

    private static string Name(LogLevel level) => level switch
    {
        LogLevel.Trace or LogLevel.Debug => "DEBUG",
        LogLevel.Information => "INFO ",
        LogLevel.Warning => "WARN ",
        _ => "ERROR",
    };
}
