using Google.Protobuf;

namespace Dynamo.Remoting;

/// <summary>Where a frame of Akka.Remote goes, and what kind of message is in it.</summary>
/// <param name="Path">The recipient's, without its address and uid; <c>/</c> for a selection.</param>
/// <param name="Manifest">Empty: the message has none.</param>
/// <param name="Sender">The path to answer to, with its address; empty: nobody waits for an answer.</param>
internal readonly record struct Envelope(string Path, string Manifest, string Sender)
{
    // WireFormats.proto: AkkaProtocolMessage.payload = 1; AckAndEnvelopeContainer.envelope = 2; RemoteEnvelope { recipient = 1; message = 2;
    // sender = 4; fixed64 seq = 5 }; ActorRefData.path = 1; Payload { message = 1; serializerId = 2; messageManifest = 3 }.
    private const int ProtocolPayload = 1, Inner = 2, Recipient = 1, Message = 2, From = 4, ActorPath = 1, MessageManifest = 3;
    private const int MessageBytes = 1, MessageSerializer = 2;

    /// <returns>Null: the frame has no message, but a handshake, a heartbeat or an acknowledgement.</returns>
    /// <exception cref="InvalidDataException">The frame is none that Akka.Remote writes.</exception>
    public static Envelope? Of(ByteString frame)
    {
        try
        {
            if (Field(frame, ProtocolPayload) is not { } payload || Field(payload, Inner) is not { } envelope) return null;
            var path = PathIn(envelope, Recipient);
            var manifest = Field(envelope, Message) is { } message ? Field(message, MessageManifest)?.ToStringUtf8() ?? "" : "";
            return new Envelope(PathOf(path), manifest, PathIn(envelope, From));
        }
        catch (Exception e) when (Handshake.IsMalformed(e))
        {
            throw new InvalidDataException(e.Message, e);
        }
    }

    /// <summary>The whole message of a frame that <see cref="Of"/> accepts. The paths have their addresses.</summary>
    /// <inheritdoc cref="Of"/>
    public static (string Recipient, string Sender, int Serializer, string Manifest, ByteString Bytes)? ContentOf(
        ByteString frame)
    {
        if (Field(frame, ProtocolPayload) is not { } payload || Field(payload, Inner) is not { } envelope) return null;
        var (message, serializer) = (Field(envelope, Message) ?? ByteString.Empty, 0);
        var from = message.CreateCodedInput();
        for (uint tag; (tag = from.ReadTag()) != 0;)
        {
            if (tag == WireFormat.MakeTag(MessageSerializer, WireFormat.WireType.Varint)) serializer = from.ReadInt32();
            else from.SkipLastField();
        }
        return (PathIn(envelope, Recipient), PathIn(envelope, From), serializer,
            Field(message, MessageManifest)?.ToStringUtf8() ?? "", Field(message, MessageBytes) ?? ByteString.Empty);
    }

    private static string PathIn(ByteString envelope, int actor) => Field(envelope, actor) is { } data ? Field(data, ActorPath)?.ToStringUtf8() ?? "" : "";

    // akka.ssl.tcp://system@host:port/user/…#uid
    private static string PathOf(string actor)
    {
        var scheme = actor.IndexOf("://", StringComparison.Ordinal);
        var slash = scheme < 0 ? -1 : actor.IndexOf('/', scheme + 3);
        var uid = actor.LastIndexOf('#');
        return slash < 0 ? "" : uid > slash ? actor[slash..uid] : actor[slash..];
    }

    /// <summary>The bytes of a message's field; null when it is not there.</summary>
    /// <exception cref="InvalidDataException">It is there twice: Akka.Remote would merge them, and see another recipient or sender than this side.</exception>
    public static ByteString? Field(ByteString message, int number)
    {
        var from = message.CreateCodedInput();
        ByteString? found = null;
        for (uint tag; (tag = from.ReadTag()) != 0;)
        {
            if (tag != WireFormat.MakeTag(number, WireFormat.WireType.LengthDelimited)) from.SkipLastField();
            else if (found is null) found = from.ReadBytes();
            else throw new InvalidDataException($"a frame has field {number} twice");
        }
        return found;
    }
}
