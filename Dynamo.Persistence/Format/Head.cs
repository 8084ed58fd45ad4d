using System.Numerics;

namespace Dynamo.Persistence.Format;

/// <summary>Beyond the sequence number <paramref name="After"/>, only batches of this epoch count.</summary>
/// <param name="Epoch">The round in which the writer made the claim; 0: there was no writer yet.</param>
/// <param name="After">The highest sequence number at that time.</param>
/// <param name="Origin">The sequence number before the log's first: 0, unless it began after a snapshot.</param>
internal readonly record struct Claim(long Epoch, long After, long Origin);

/// <summary>The metadata of one persistence id. All fields only grow, so siblings and late writes merge.</summary>
internal sealed record Head
{
    public static readonly Head Empty = new();

    /// <summary>The highest round of Paxos that has begun.</summary>
    public long Promised { get; init; }

    /// <summary>A random number of the proposer that began that round; 0: several began it.</summary>
    public ulong Proposer { get; init; }

    /// <summary>The round that stored <see cref="Claim"/>.</summary>
    public long Accepted { get; init; }

    public Claim Claim { get; init; }

    /// <summary>Events up to here are never replayed.</summary>
    public long DeletedTo { get; init; }

    /// <summary>Batches up to here have been removed.</summary>
    public long PurgedTo { get; init; }

    /// <summary>No batch is in a later segment.</summary>
    public long LastSegment { get; init; }

    /// <summary>No batch covers more sequence numbers.</summary>
    public long MaxSpan { get; init; } = 16;

    /// <summary>A copy of the note of <see cref="DeletedTo"/>, for a backup that has the head but not that note.</summary>
    public DeletionNote Note { get; init; } = DeletionNote.Empty;

    /// <summary>All live events have higher sequence numbers.</summary>
    public long Floor => Math.Max(DeletedTo, Claim.Origin);

    /// <summary>The lowest start of a batch that may end the log.</summary>
    public long TailStart => Math.Max(Claim.After + 1, EarliestStartOf(Floor + 1));

    /// <summary>No batch starts later.</summary>
    public long LastStart => ((LastSegment + 1) * Layout.SegmentLength) - 1;

    public bool HasOpenRound => Promised > Accepted;

    public static Head Decode(ReadOnlyMemory<byte> value)
    {
        var from = StoredValue.Open(value);
        var head = new Head
        {
            Promised = from.Count(),
            Proposer = from.Fixed64(),
            Accepted = from.Count(),
            Claim = new(from.Count(), from.Count(), from.Count()),
            DeletedTo = from.Count(),
            PurgedTo = from.Count(),
            LastSegment = from.Count(),
            MaxSpan = from.Count(),
        };
        from.End();
        return head;
    }

    public byte[] Encode()
    {
        var to = StoredValue.Begin();
        to.Count(Promised);
        to.Fixed64(Proposer);
        long[] numbers = [Accepted, Claim.Epoch, Claim.After, Claim.Origin, DeletedTo, PurgedTo, LastSegment, MaxSpan];
        foreach (var number in numbers) to.Count(number);
        return to.ToArray();
    }

    /// <summary>The lowest start of a batch that may cover a sequence number.</summary>
    public long EarliestStartOf(long sequenceNr) => Math.Max(1, sequenceNr - MaxSpan + 1);

    /// <summary>A head by which readers find the batch: this one, if it suffices.</summary>
    public Head Covering(Batch batch) => Layout.SegmentOf(batch.First) <= LastSegment && batch.Span <= MaxSpan ? this
        : Merge(new()
        {
            LastSegment = Layout.SegmentOf(batch.First),
            MaxSpan = (long)BitOperations.RoundUpToPowerOf2((ulong)batch.Span),
        });

    public Head Merge(Head other) => new()
    {
        Promised = Math.Max(Promised, other.Promised),
        Proposer = Promised < other.Promised ? other.Proposer
            : Promised > other.Promised || Proposer == other.Proposer ? Proposer : 0,
        Accepted = Math.Max(Accepted, other.Accepted),
        Claim = Rank().CompareTo(other.Rank()) >= 0 ? Claim : other.Claim,
        DeletedTo = Math.Max(DeletedTo, other.DeletedTo),
        PurgedTo = Math.Max(PurgedTo, other.PurgedTo),
        LastSegment = Math.Max(LastSegment, other.LastSegment),
        MaxSpan = Math.Max(MaxSpan, other.MaxSpan),
        Note = Note.Merge(other.Note),
    };

    // Within one site, a round has only one claim.
    private (long, long, long, long) Rank() => (Accepted, Claim.Epoch, Claim.After, Claim.Origin);
}
