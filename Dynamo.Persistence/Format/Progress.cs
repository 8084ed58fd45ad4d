namespace Dynamo.Persistence.Format;

/// <summary>How far the events of one persistence id have offsets.</summary>
/// <param name="SequenceNr">Every event up to here has an offset, or was deleted first.</param>
/// <param name="NextStart">The start of the batch with the next sequence number.</param>
internal readonly record struct Progress(long SequenceNr, long NextStart)
{
    public static readonly Progress None = new(0, 1);

    public static (long Generation, Progress Progress) Decode(ReadOnlyMemory<byte> value)
    {
        var from = StoredValue.Open(value);
        var stored = (from.Count(), new Progress(from.Count(), from.Count()));
        from.End();
        return stored;
    }

    public byte[] Encode(long generation)
    {
        var to = StoredValue.Begin();
        to.Count(generation);
        to.Count(SequenceNr);
        to.Count(NextStart);
        return to.ToArray();
    }

    public Progress Max(Progress other) => other.SequenceNr > SequenceNr ? other : this;
}
