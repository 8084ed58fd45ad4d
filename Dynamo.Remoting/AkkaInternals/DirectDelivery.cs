using System.Text;
using Akka.Actor;
using Google.Protobuf;

namespace Dynamo.Remoting;

/// <summary>
/// Delivers inbound messages of an <see cref="IDirectSerializer"/> straight to their actors, which saves two actor hops
/// and three copies. Handshakes, heartbeats, system messages and malformed frames are left to Akka.Remote.
/// </summary>
internal sealed class DirectDelivery(ExtendedActorSystem system)
{
    // When the transport is made, the system has no serializers yet.
    private readonly Lazy<IDirectSerializer[]> _serializers = new(() => [.. Bound(system)]);
    private readonly ActorRefCache _paths = new(system);

    /// <summary>The outbound half of the fast path, or null if the system has another provider.</summary>
    public DirectRefProvider? Provider => system.Provider as DirectRefProvider;

    /// <param name="frame">Valid only during the call.</param>
    /// <param name="kept">The same bytes, if they have a buffer that the message may keep.</param>
    /// <returns>False: the frame was not delivered.</returns>
    public bool TryDeliver(ReadOnlySpan<byte> frame, ByteString? kept, ConnectionGate? gate = null)
    {
        if (!MessageFrame.TryRead(frame, out var read) || SerializerOf(read.Serializer) is not { } serializer) return false;
        if (_paths.Resolve(read.Recipient) is not IActorRefScope { IsLocal: true } recipient) return false;
        object message;
        try
        {
            var manifest = Encoding.UTF8.GetString(read.Manifest);
            message = kept is not null && frame.Overlaps(read.Content, out var at)
                ? serializer.Read(kept.Memory.Slice(at, read.Content.Length), manifest) : serializer.ReadLent(read.Content, manifest);
        }
        catch (Exception)
        {
            // Akka.Remote will fail to read it as well, and log that.
            return false;
        }
        if ((gate is null ? message : gate.Admit(message, read.Sender)) is not { } admitted) return true;
        var sender = read.Sender.IsEmpty ? ActorRefs.NoSender : _paths.Resolve(read.Sender);
        if (kept is not null && admitted is ICountedMessage counted && ClientBacklog.Of(sender) is not null)
            counted.Frame = new QueuedFrame(InFlightBudget.Of(system), kept.Length, TimeProvider.System);
        ((IActorRef)recipient).Tell(admitted, sender);
        return true;
    }

    private static IEnumerable<IDirectSerializer> Bound(ExtendedActorSystem system)
    {
        var messages = system.Settings.Config.GetConfig("akka.actor.serialization-bindings").AsEnumerable().Select(binding => Type.GetType(binding.Key));
        return messages.OfType<Type>().Select(type => system.Serialization.FindSerializerForType(type)).OfType<IDirectSerializer>().Distinct();
    }

    private IDirectSerializer? SerializerOf(ulong identifier)
    {
        foreach (var serializer in _serializers.Value)
            if ((ulong)serializer.Identifier == identifier) return serializer;
        return null;
    }
}
