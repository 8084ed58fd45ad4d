namespace Dynamo.Persistence.Format;

/// <summary>What to remove of one persistence id once its delay has passed.</summary>
/// <param name="EventsTo">The last deleted event; 0: none.</param>
/// <param name="Snapshot">The last retired snapshot; the default: none.</param>
internal sealed record PurgeTask(long EventsTo, SnapshotName Snapshot)
{
    public static PurgeTask Decode(ReadOnlyMemory<byte> value)
    {
        var from = StoredValue.Open(value);
        var task = new PurgeTask(from.Count(), new(from.Count(), from.Count()));
        from.End();
        return task;
    }

    public byte[] Encode()
    {
        var to = StoredValue.Begin();
        to.Count(EventsTo);
        to.Count(Snapshot.SequenceNr);
        to.Count(Snapshot.Ticks);
        return to.ToArray();
    }

    public PurgeTask Merge(PurgeTask other) => new(
        Math.Max(EventsTo, other.EventsTo),
        new(Math.Max(Snapshot.SequenceNr, other.Snapshot.SequenceNr), Math.Max(Snapshot.Ticks, other.Snapshot.Ticks)));
}
