using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;

namespace Dynamo.Actors.Telemetry;

/// <summary>The program's loggers behind a <see cref="LogQueue"/>. Every part of a node logs through these.</summary>
internal sealed partial class NodeLoggers(ILoggerFactory program, LogQueue queue) : ILoggerFactory
{
    /// <summary>Registers the loggers, and a queue unless the program has registered one.</summary>
    public static void AddTo(IServiceCollection services)
    {
        services.TryAddSingleton(provider =>
        {
            var loggers = provider.GetRequiredService<ILoggerFactory>();
            return new LogQueue(report => ReportDrops(loggers.CreateLogger<LogQueue>(), report));
        });
        services.TryAddSingleton<NodeLoggers>();
    }

    public ILogger CreateLogger(string categoryName) => CreateLogger(categoryName, LogLineKind.Ordinary);

    public ILogger CreateLogger(string categoryName, LogLineKind kind) =>
        new QueuedLogger(new Lazy<ILogger>(() => program.CreateLogger(categoryName)), queue, kind);

    public void AddProvider(ILoggerProvider provider) => program.AddProvider(provider);

    /// <inheritdoc cref="LogQueue.Flush"/>
    public void Flush() => queue.Flush();

    // The program owns both its loggers and the queue.
    public void Dispose()
    {
    }

    [LoggerMessage(7, LogLevel.Warning, "{Report}")]
    private static partial void ReportDrops(ILogger logger, string report);

    private sealed class QueuedLogger(Lazy<ILogger> target, LogQueue queue, LogLineKind kind) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull
        {
            try
            {
                return target.Value.BeginScope(state);
            }
            catch (Exception)
            {
                return null;
            }
        }

        public bool IsEnabled(LogLevel logLevel)
        {
            try
            {
                return target.Value.IsEnabled(logLevel);
            }
            catch (Exception)
            {
                // The queue counts the line if its write fails too.
                return true;
            }
        }

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (!IsEnabled(logLevel)) return;
            var text = formatter(state, exception);
            var entry = new LogEntry(text, state as IEnumerable<KeyValuePair<string, object?>> ?? []);
            // The context has the caller's scopes and trace.
            var context = ExecutionContext.Capture();
            var chars = text.Length + (exception?.StackTrace?.Length ?? 0);
            queue.Add(kind, chars, context is null ? Write : () => ExecutionContext.Run(context, _ => Write(), null));

            void Write() => target.Value.Log(logLevel, eventId, entry, exception, static (copy, _) => copy.ToString());
        }
    }
}
