using Dynamo.Core.Wire;

namespace Dynamo.Persistence.Format;

/// <summary>An event's entry in the order of all events.</summary>
/// <param name="Id">The persistence id.</param>
/// <param name="Epoch">The epoch of the event's batch.</param>
/// <param name="First">The first sequence number of that batch.</param>
/// <param name="Last">The last one.</param>
/// <param name="SequenceNr">The event's sequence number.</param>
/// <param name="Ticks">The event's time. After a restore, it tells the event from another with its number and epoch.</param>
/// <param name="Tags">The event's tags.</param>
internal sealed record Pointer(string Id, long Epoch, long First, long Last, long SequenceNr, long Ticks, string[] Tags)
{
    public Progress After => new(SequenceNr, SequenceNr == Last ? Last + 1 : First);

    public static Pointer To(string id, Batch batch, StoredEvent stored) =>
        new(id, batch.Epoch, batch.First, batch.Last, stored.SequenceNr, stored.Ticks, stored.Tags);

    public static Pointer Read(ref ByteReader from) => new(
        from.Text(), from.Count(), from.Count(), from.Count(), from.Count(), (long)from.Fixed64(),
        EventList.ReadTags(ref from));

    public void Write(ByteWriter to)
    {
        to.Text(Id);
        to.Count(Epoch);
        to.Count(First);
        to.Count(Last);
        to.Count(SequenceNr);
        to.Fixed64((ulong)Ticks);
        EventList.WriteTags(to, Tags);
    }
}

/// <summary>The content of a batch of the order: one pointer for each of the batch's sequence numbers.</summary>
internal sealed record PointerList(long Generation, Pointer[] Pointers)
{
    private const int MinPointerBytes = 14;

    public static PointerList Decode(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes);
        var list = new PointerList(from.Count(), new Pointer[from.ListLength(MinPointerBytes)]);
        foreach (ref var pointer in list.Pointers.AsSpan()) pointer = Pointer.Read(ref from);
        from.End();
        return list;
    }

    public byte[] Encode()
    {
        var to = new ByteWriter();
        to.Count(Generation);
        to.Count(Pointers.Length);
        foreach (var pointer in Pointers) pointer.Write(to);
        return to.ToArray();
    }
}
