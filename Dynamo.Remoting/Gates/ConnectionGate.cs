using System.Text;
using Akka.Actor;
using Akka.Serialization;
using Google.Protobuf;

namespace Dynamo.Remoting;

/// <summary>
/// Applies an <see cref="IMessageGate"/> to a client's connection: to messages on the fast path, and to the frames that
/// go through Akka.Remote, which it has to decode.
/// </summary>
/// <param name="respond">Writes a frame straight to the connection.</param>
internal sealed class ConnectionGate(ActorSystem system, CertificateHolder holder, Action<ByteString> respond)
{
    private readonly MessageGates _gates = MessageGates.Of(system);

    private IMessageGate? Gate => field ??= _gates.Open?.Invoke(holder);

    private bool IsConfined => Gate is { IsConfined: true };

    /// <inheritdoc cref="MessageGates.TryClaim"/>
    public bool TryClaim(Address address, Task closed) => _gates.TryClaim(address, holder, IsConfined, closed);

    /// <param name="sender">The path that gets the refusals; empty: none.</param>
    /// <returns>The part of the request that may be delivered, if any.</returns>
    public object? Admit(object request, ReadOnlySpan<byte> sender)
    {
        if (Gate is not { } gate) return request;
        var (admitted, refusals) = gate.Admit(request);
        for (var i = 0; i < refusals.Count && !sender.IsEmpty; i++)
            respond(FrameOf(refusals[i], recipient: sender, sender: []));
        return admitted;
    }

    public object Redact(object response) => Gate?.Redact(response) ?? response;

    /// <returns>Null: the frame is dropped.</returns>
    public ByteString? AdmitFrame(ByteString frame) => Rewrite(frame, Admit);

    /// <inheritdoc cref="AdmitFrame"/>
    public ByteString? RedactFrame(ByteString frame) =>
        IsConfined ? Rewrite(frame, (response, _) => Redact(response)) : frame;

    private ByteString? Rewrite(ByteString frame, Func<object, ReadOnlySpan<byte>, object?> change)
    {
        if (Envelope.ContentOf(frame) is not { } content) return frame;
        object message;
        try
        {
            message = system.Serialization.Deserialize(content.Bytes.ToByteArray(), content.Serializer, content.Manifest);
        }
        catch (Exception)
        {
            return IsConfined ? null : frame;
        }
        var sender = Encoding.UTF8.GetBytes(content.Sender);
        return change(message, sender) is not { } changed ? null
            : ReferenceEquals(changed, message) ? frame : FrameOf(changed, Encoding.UTF8.GetBytes(content.Recipient), sender);
    }

    private ByteString FrameOf(object message, ReadOnlySpan<byte> recipient, ReadOnlySpan<byte> sender)
    {
        var serializer = system.Serialization.FindSerializerFor(message);
        var manifest = Encoding.UTF8.GetBytes(Serialization.ManifestFor(serializer, message));
        return UnsafeByteOperations.UnsafeWrap(
            MessageFrame.Write(recipient, sender, serializer.Identifier, manifest, serializer.ToBinary(message)));
    }
}
