using System.Collections.ObjectModel;

namespace Dynamo.Actors.Telemetry;

/// <summary>
/// A copy of a log event's text and named values. The original may refer to objects that are reused before the event is
/// written, as an HTTP request is.
/// </summary>
internal sealed class LogEntry(string text, IEnumerable<KeyValuePair<string, object?>> values)
    : ReadOnlyCollection<KeyValuePair<string, object?>>([.. values])
{
    /// <summary>When the event was logged.</summary>
    public DateTimeOffset Time { get; } = DateTimeOffset.UtcNow;

    public override string ToString() => text;
}
