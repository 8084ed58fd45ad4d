using System.Text;
using Akka.Actor;
using Google.Protobuf;

namespace Dynamo.Remoting;

/// <summary>A connection to which a <see cref="DirectRef"/> can write.</summary>
internal interface IDirectConnection
{
    bool IsOpen { get; }

    Task Closed { get; }

    /// <summary>Bytes that wait to be sent to a client; null for a node.</summary>
    long? ClientBacklog { get; }

    /// <summary>Null: the other end has no client's certificate.</summary>
    ConnectionGate? Gate { get; }

    /// <returns>False: the message must go through Akka.Remote, where later messages can overtake it.</returns>
    bool TryWrite(OutgoingFrame frame);
}

/// <summary>Decides from when on a connection's messages bypass Akka.Remote's actors, in each direction.</summary>
internal sealed class FastPath(DirectDelivery delivery, IDirectConnection connection)
{
    private const int FramesUntilSettled = 1000;
    private int _slowPathFrames;
    private volatile bool _hasWritten;
    private volatile bool _isRegistered;

    /// <summary>Offers the connection to <see cref="DirectRef"/>s, under the address of its first message.</summary>
    /// <param name="payload">A frame that Akka.Remote writes.</param>
    public void OnWrite(ByteString payload)
    {
        if (_isRegistered || !Handshake.IsOver(payload)) return;
        _hasWritten = true;
        if (!MessageFrame.TryRead(payload.Span, out var first)
            || !ActorPath.TryParse(Encoding.UTF8.GetString(first.Recipient), out var recipient)) return;
        _isRegistered = true;
        _ = delivery.Provider?.UseUntilClosed(recipient.Address, connection);
    }

    /// <inheritdoc cref="DirectDelivery.TryDeliver"/>
    public bool TryDeliver(ReadOnlySpan<byte> frame, ByteString? kept)
    {
        // A response to the first request could reach Akka.Remote before it has registered this connection, and make it
        // dial another. A write proves the registration; a read-only connection is trusted after a number of frames.
        if (_hasWritten || _slowPathFrames >= FramesUntilSettled) return delivery.TryDeliver(frame, kept, connection.Gate);
        _slowPathFrames++;
        return false;
    }
}
