using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Serialization;
using Dynamo.Persistence.Format;
using Dynamo.Persistence.Store;

namespace Dynamo.Persistence;

/// <summary>Converts events and snapshots with the actor system's serializers.</summary>
internal sealed class EventCodec(ExtendedActorSystem system, JournalSettings settings)
{
    public Payload Serialize(object value)
    {
        var serializer = system.Serialization.FindSerializerFor(value, settings.Serializer);
        var bytes = Serialization.WithTransport(system, (serializer, value), s => s.serializer.ToBinary(s.value));
        return new(serializer.Identifier, Serialization.ManifestFor(serializer, value) ?? "", bytes);
    }

    public object Deserialize(Payload payload) =>
        system.Serialization.Deserialize(payload.Bytes, payload.SerializerId, payload.Manifest);

    /// <exception cref="NotSupportedException">The events do not fit in one value.</exception>
    public byte[] Encode(IReadOnlyList<IPersistentRepresentation> events)
    {
        var bytes = new EventList(events[0].WriterGuid ?? "", [.. events.Select(ToStored)]).Encode();
        var size = bytes.Length + StoredValue.HeaderBytes;
        return size <= settings.ValueBytes ? bytes : throw new NotSupportedException(
            $"an atomic write of '{events[0].PersistenceId}' takes {size} bytes, and the journal's value-bytes is "
            + $"{settings.ValueBytes}: persist fewer or smaller events at once");
    }

    /// <summary>The events of a page up to a sequence number.</summary>
    public IEnumerable<Persistent> Decode(string id, ReplayPage page, long to)
    {
        foreach (var batch in page.Batches)
        {
            var (writer, events) = EventList.Of(id, batch);
            foreach (var (number, ticks, manifest, payload, _) in events)
            {
                if (number < page.From || number > to) continue;
                yield return new(Deserialize(payload), number, id, manifest, false, null, writer, ticks);
            }
        }
    }

    private StoredEvent ToStored(IPersistentRepresentation message)
    {
        var (value, tags) = message.Payload is Tagged t ? (t.Payload, t.Tags.ToArray()) : (message.Payload, []);
        var ticks = message.Timestamp > 0 ? message.Timestamp : system.Scheduler.Now.UtcTicks;
        return new(message.SequenceNr, ticks, message.Manifest ?? "", Serialize(value), tags);
    }
}
