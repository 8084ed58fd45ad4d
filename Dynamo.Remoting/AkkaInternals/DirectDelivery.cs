using System.Text;
using Akka.Actor;
using Google.Protobuf;

namespace Dynamo.Remoting;

/// <summary>
/// Hands messages to their actors as soon as they arrive. Akka.Remote's own way leads through two actors and copies the bytes three times more, which for a small
/// message is most of the work. All else takes that way: handshakes, heartbeats, system messages, and whatever cannot be read.
/// </summary>
internal sealed class DirectDelivery(ExtendedActorSystem system)
{
    // When the transport is made, the system has no serializers yet.
    private readonly Lazy<IDirectSerializer[]> _serializers = new(() => [.. Bound(system)]);
    private readonly ActorRefCache _paths = new(system);

    /// <param name="frame">Gone after the call.</param>
    /// <param name="kept">The same, if it is in memory of its own.</param>
    /// <returns>False: the frame was not delivered.</returns>
    public bool TryDeliver(ReadOnlySpan<byte> frame, ByteString? kept)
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
        ((IActorRef)recipient).Tell(message, read.Sender.IsEmpty ? ActorRefs.NoSender : _paths.Resolve(read.Sender));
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
