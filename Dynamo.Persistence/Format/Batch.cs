using Dynamo.Core.Wire;

namespace Dynamo.Persistence.Format;

/// <summary>One or more whole atomic writes, stored as one item.</summary>
/// <param name="Epoch">The epoch of its writer.</param>
/// <param name="First">Follows the previous batch, so a batch also covers numbers that its actor has skipped.</param>
/// <param name="Last">The sequence number of its last event.</param>
/// <param name="Stored">A majority held all batches up to this number when this one was sent.</param>
/// <param name="Events">An encoded <see cref="EventList"/>.</param>
internal sealed record Batch(long Epoch, long First, long Last, long Stored, ReadOnlyMemory<byte> Events)
{
    /// <summary>The content of each batch that a repair writes.</summary>
    public static readonly byte[] RepairEvents = new EventList("repair", []).Encode();

    public long Span => Last - First + 1;

    public bool IsOfRepair => Events.Span.SequenceEqual(RepairEvents);

    public static Batch Decode(ReadOnlyMemory<byte> value)
    {
        var from = StoredValue.Open(value);
        var batch = new Batch(from.Count(), from.Count(), from.Count(), from.Count(), value[^from.Left..]);
        return batch.Stored < batch.First && batch.First <= batch.Last ? batch
            : throw new MalformedBytesException("its sequence numbers are out of order");
    }

    public bool Covers(long sequenceNr) => First <= sequenceNr && sequenceNr <= Last;

    public byte[] Encode()
    {
        var to = StoredValue.Begin(Events.Length);
        to.Count(Epoch);
        to.Count(First);
        to.Count(Last);
        to.Count(Stored);
        to.Append(Events.Span);
        return to.ToArray();
    }
}
