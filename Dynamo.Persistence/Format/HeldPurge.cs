namespace Dynamo.Persistence.Format;

/// <summary>A purge of events in a journal that has an order.</summary>
/// <param name="EventsTo">The last deleted event.</param>
/// <param name="Generation">The generation in which a purger has seen that the events have offsets; 0: none yet.</param>
internal sealed record HeldPurge(long EventsTo, long Generation)
{
    public static HeldPurge Decode(ReadOnlyMemory<byte> value)
    {
        var from = StoredValue.Open(value);
        var purge = new HeldPurge(from.Count(), from.Count());
        from.End();
        return purge;
    }

    public byte[] Encode()
    {
        var to = StoredValue.Begin();
        to.Count(EventsTo);
        to.Count(Generation);
        return to.ToArray();
    }
}
