using System.Runtime.Serialization;
using Akka.Event;
using Akka.Remote;
using Akka.Remote.Transport;

namespace Dynamo.Hosting;

/// <summary>
/// What the log says of Akka.Remote's connections. Of a peer that is down, Akka.Remote would say the same two lines every second; here each comes once a minute. That remoting
/// starts, or a client has left, is said only at the level DEBUG.
/// </summary>
/// <param name="least">The least level that is logged.</param>
internal sealed class RemotingLines(LogLevel least)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);

    // Addresses and reasons are in the text.
    private const int MaxKept = 1000;
    private const int MaxLines = 100;
    private readonly Dictionary<string, DateTime> _said = [];
    private DateTime _since;
    private int _lines;

    /// <summary>A peer that breaks the protocol, or is gone, is no fault of this node, and the frames of its stack would tell the operator nothing.</summary>
    public static bool IsPeersDoing(Exception? cause) => cause is null or SerializationException || cause.GetType().Assembly == typeof(AkkaProtocolException).Assembly;

    /// <summary>
    /// Akka.Remote ends before the receptionist does, which may still refuse a request. Akka.Remote logs such a message as an
    /// error, although it is only lost, like any other to a stopping node.
    /// </summary>
    public static bool IsSendAfterShutdown(LogEvent log) =>
        log is { Cause: RemoteTransportException, Message: "swallowing exception during message send" };

    /// <summary>The event's text with the reason, and without the frames that Akka.Remote puts into many of its texts, in the brackets at their end.</summary>
    public static string TextOf(string message, Exception? cause)
    {
        var frames = message.IndexOf("   at ", StringComparison.Ordinal);
        var text = frames < 0 ? message : $"{message[..frames].TrimEnd()}]";
        return cause?.GetBaseException().Message is { } reason && !text.Contains(reason, StringComparison.Ordinal) ? $"{text}: {reason}" : text;
    }

    /// <returns>False: it has been said within the minute, or tells nothing.</returns>
    public bool IsNews(LogLevel level, string text, DateTime now)
    {
        if (level == LogLevel.InfoLevel && least > LogLevel.DebugLevel) return false;
        if (_said.TryGetValue(text, out var last) && now - last < Pause) return false;
        // Strangers can make each line another one.
        if (now - _since >= Pause) (_since, _lines) = (now, 0);
        if (_lines++ >= MaxLines) return false;
        if (_said.Count >= MaxKept) _said.Clear();
        _said[text] = now;
        return true;
    }
}
