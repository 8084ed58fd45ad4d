namespace Dynamo.Persistence.Format;

/// <summary>
/// What the sequencer publishes: a lease for standbys, a checkpoint for its successor, and a barrier for queries.
/// </summary>
internal sealed record SequencerHeartbeat
{
    /// <summary>Changes whenever the order may have been restored from a backup. It is part of each offset.</summary>
    public long Generation { get; init; }

    /// <summary>The sequencer's epoch as the writer of the order.</summary>
    public long Epoch { get; init; }

    /// <summary>Counts the heartbeats of a term, from 1.</summary>
    public long Beat { get; init; }

    /// <summary>Every event that was final when this beat had been stored has an offset; 0: none yet.</summary>
    public long Covered { get; init; }

    /// <summary>The time since the last moment up to which all events have offsets.</summary>
    public long LagMs { get; init; }

    /// <summary>The stored <see cref="Progress"/> of all ids includes the pointers up to here.</summary>
    public long Position { get; init; }

    /// <summary>Identifies the writes that made the bucket, so that a restore into the same cluster shows.</summary>
    public ulong Origin { get; init; }

    /// <summary>All events before this cursor of the feed have offsets. Empty: the progress must be rebuilt.</summary>
    public string Cursor { get; init; } = "";

    /// <summary>Names one run of a sequencer. Later ones are greater.</summary>
    public (long Generation, long Epoch) Term => (Generation, Epoch);

    public static SequencerHeartbeat Decode(ReadOnlyMemory<byte> value)
    {
        var from = StoredValue.Open(value);
        var heartbeat = new SequencerHeartbeat
        {
            Generation = from.Count(),
            Epoch = from.Count(),
            Beat = from.Count(),
            Covered = from.Count(),
            LagMs = from.Count(),
            Position = from.Count(),
            Origin = from.Fixed64(),
            Cursor = from.Text(),
        };
        from.End();
        return heartbeat;
    }

    public byte[] Encode()
    {
        var to = StoredValue.Begin();
        long[] numbers = [Generation, Epoch, Beat, Covered, LagMs, Position];
        foreach (var number in numbers) to.Count(number);
        to.Fixed64(Origin);
        to.Text(Cursor);
        return to.ToArray();
    }

    /// <summary>Whether every event has an offset that was final before a read that returned an earlier heartbeat.</summary>
    /// <remarks>A beat that the read has not seen was stored after the read began.</remarks>
    public bool Covers(SequencerHeartbeat? earlier) => earlier is null || Term.CompareTo(earlier.Term) > 0
        ? Covered > 0
        : Term == earlier.Term && Covered > earlier.Beat;

    /// <summary>Whether a sequencer has caught up since an earlier heartbeat, which shows that this one is no backup's.</summary>
    public bool HasAdvancedSince(SequencerHeartbeat? earlier)
    {
        if (earlier is null) return false;
        return Term == earlier.Term ? Covered > earlier.Covered : Term.CompareTo(earlier.Term) > 0 && Covered > 0;
    }
}
