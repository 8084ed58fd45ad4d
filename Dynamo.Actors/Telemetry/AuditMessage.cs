using Akka.Event;

namespace Dynamo.Actors.Telemetry;

/// <summary>The text of an Akka.NET log event that is of the kind <see cref="LogLineKind.Audit"/>.</summary>
internal sealed class AuditMessage(string text) : LogMessage(DefaultLogMessageFormatter.Instance, "{0}")
{
    public override IEnumerable<object> Parameters() => [text];

    public override string Unformatted() => text;

    public override string ToString() => text;
}
