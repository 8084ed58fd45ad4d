using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using Akka.Hosting.Logging;
using Dynamo.Actors.Telemetry;

namespace Dynamo.Hosting;

/// <summary>
/// The logger of the node's actor system. Akka.Hosting's own would use one category for all events, and repeat time and
/// level in the text.
/// </summary>
internal sealed class AkkaLogger : ActorBase, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
{
    private readonly AkkaLines _lines = new(
        (NodeLoggers)Context.System.Settings.Setup.Get<LoggerFactorySetup>().Value.LoggerFactory,
        Logging.LogLevelFor(Context.System.Settings.LogLevel));

    protected override bool Receive(object message)
    {
        if (message is InitializeLogger) Sender.Tell(new LoggerInitialized());
        else if (message is LogEvent log) _lines.Log(log);
        else return false;
        return true;
    }
}
