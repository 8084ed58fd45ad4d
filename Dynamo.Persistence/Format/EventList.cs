using Dynamo.Core.Wire;

namespace Dynamo.Persistence.Format;

/// <summary>An event or a snapshot, as one of Akka's serializers has written it.</summary>
internal readonly record struct Payload(int SerializerId, string Manifest, byte[] Bytes)
{
    public static Payload Read(ref ByteReader from) =>
        new((int)from.Fixed32(), from.Text(), from.BytesInPlace().ToArray());

    public void Write(ByteWriter to)
    {
        to.Fixed32((uint)SerializerId);
        to.Text(Manifest);
        to.Bytes(Bytes);
    }
}

internal readonly record struct StoredEvent(
    long SequenceNr, long Ticks, string AdapterManifest, Payload Payload, string[] Tags);

/// <summary>The events of one or more whole atomic writes.</summary>
internal sealed record EventList(string WriterGuid, StoredEvent[] Events)
{
    private const int MinEventBytes = 17;

    /// <exception cref="InvalidDataException">The batch is malformed.</exception>
    public static EventList Of(string id, Batch batch)
    {
        try
        {
            return Decode(batch.Events);
        }
        catch (MalformedBytesException e)
        {
            throw new InvalidDataException($"cannot read event {batch.Last} of '{id}': {e.Message}", e);
        }
    }

    public static EventList Decode(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes);
        var list = new EventList(from.Text(), new StoredEvent[from.ListLength(MinEventBytes)]);
        foreach (ref var stored in list.Events.AsSpan())
            stored = new(from.Count(), (long)from.Fixed64(), from.Text(), Payload.Read(ref from), ReadTags(ref from));
        from.End();
        return list;
    }

    /// <summary>Joins the encoded lists of one writer.</summary>
    public static byte[] Concat(IReadOnlyList<byte[]> lists)
    {
        var (guid, count, events) = ("", 0L, new ByteWriter(lists.Sum(list => list.Length)));
        foreach (var list in lists)
        {
            var from = new ByteReader(list);
            guid = from.Text();
            count += from.Count();
            events.Append(from.Rest);
        }
        var to = new ByteWriter(events.Written.Length + StoredValue.HeaderBytes);
        to.Text(guid);
        to.Count(count);
        to.Append(events.Written);
        return to.ToArray();
    }

    public byte[] Encode()
    {
        var to = new ByteWriter();
        to.Text(WriterGuid);
        to.Count(Events.Length);
        foreach (var stored in Events)
        {
            to.Count(stored.SequenceNr);
            to.Fixed64((ulong)stored.Ticks);
            to.Text(stored.AdapterManifest);
            stored.Payload.Write(to);
            WriteTags(to, stored.Tags);
        }
        return to.ToArray();
    }

    public static void WriteTags(ByteWriter to, string[] tags)
    {
        to.Count(tags.Length);
        foreach (var tag in tags) to.Text(tag);
    }

    public static string[] ReadTags(ref ByteReader from)
    {
        var tags = from.ListLength() is > 0 and var count ? new string[count] : [];
        foreach (ref var tag in tags.AsSpan()) tag = from.Text();
        return tags;
    }
}
