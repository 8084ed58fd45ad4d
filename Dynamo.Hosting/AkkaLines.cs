using Akka.Event;
using Dynamo.Actors.Telemetry;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace Dynamo.Hosting;

/// <summary>
/// Forwards Akka.NET's log events to Microsoft.Extensions.Logging, with the logging class as the category, so that logs
/// can be filtered. Not thread-safe.
/// </summary>
/// <param name="minLevel">The least severe level that is logged.</param>
internal sealed class AkkaLines(NodeLoggers loggers, Akka.Event.LogLevel minLevel)
{
    private readonly RemotingLines _remoting = new(minLevel);

    public void Log(LogEvent log)
    {
        if (RemotingLines.IsSendAfterShutdown(log)) return;
        var (text, level, cause) = ($"{log.Message}", LevelOf(log), log.Cause);
        if (LogSources.IsRemoting(log.LogSource) && RemotingLines.IsPeersDoing(cause))
        {
            text = RemotingLines.TextOf(text, cause);
            if (!_remoting.IsNews(log.LogLevel(), text, log.Timestamp)) return;
            // To Akka.Remote, every lost connection is an error.
            (level, cause) = (level < LogLevel.Warning ? level : LogLevel.Warning, null);
        }
        var kind = log.Message is AuditMessage ? LogLineKind.Audit : LogLineKind.Ordinary;
        loggers.CreateLogger(CategoryOf(log), kind)
            .Log(level, default, $"{LogSources.NameOf(log.LogSource)}: {text}", cause, static (line, _) => line);
    }

    // A logger whose source is a string has no class.
    private static string CategoryOf(LogEvent log) =>
        log.LogClass.Name == "DummyClassForStringSources" ? "Akka" : log.LogClass.FullName ?? log.LogClass.Name;

    private static LogLevel LevelOf(LogEvent log) => log switch
    {
        Debug => LogLevel.Debug,
        Info => LogLevel.Information,
        Warning => LogLevel.Warning,
        _ => LogLevel.Error,
    };
}
