using Akka.Event;
using Dynamo.Actors.Telemetry;

namespace Dynamo.Hosting;

/// <summary>
/// Takes the events from before <see cref="AkkaLogger"/> has started and after it has stopped. Akka.NET would write
/// them to the console on the thread that logs, where blocked output would stop a start or a shutdown.
/// </summary>
internal sealed class AkkaStartStopLogger : MinimalLogger
{
    // Akka.NET creates this logger by reflection, without arguments.
    private static readonly AsyncLocal<NodeLoggers?> Target = new();
    private readonly AkkaLines _lines = new(Target.Value!, LogLevel.WarningLevel);

    /// <summary>Creates an actor system whose logger of this class writes to the given loggers.</summary>
    public static T WritingTo<T>(NodeLoggers loggers, Func<T> createSystem)
    {
        Target.Value = loggers;
        try
        {
            return createSystem();
        }
        finally
        {
            Target.Value = null;
        }
    }

    protected override void Log(object message)
    {
        if (message is not LogEvent log) return;
        lock (_lines) _lines.Log(log);
    }
}
