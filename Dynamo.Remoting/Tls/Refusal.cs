using System.Text;
using Akka.Configuration;
using Google.Protobuf;

namespace Dynamo.Remoting;

/// <summary>
/// The answer to a message that a role forbids, so that its sender need not wait for nothing. The transport knows nothing of its users' messages: they name one of
/// theirs whose bytes are a text, with its length before it.
/// </summary>
internal sealed record Refusal(int SerializerId, string Manifest)
{
    /// <summary>The section <c>ssl.refusal</c>.</summary>
    /// <returns>Null: there is none.</returns>
    public static Refusal? From(Config ssl) =>
        ssl.GetString("refusal.manifest", "") is { Length: > 0 } manifest ? new Refusal(ssl.GetInt("refusal.serializer-id"), manifest) : null;

    public ByteString To(string asker, string reason) =>
        ByteString.CopyFrom(MessageFrame.Write(Encoding.UTF8.GetBytes(asker), sender: [], SerializerId, Encoding.UTF8.GetBytes(Manifest), Handshake.Written(to => to.WriteString(reason))));
}
