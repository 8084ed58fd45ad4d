using System.Collections.Immutable;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Storage;

/// <summary>A batch of reads, of which the first ones are answered.</summary>
/// <param name="Room">What those answers have left.</param>
/// <param name="Gaps">The store's gaps before the first read.</param>
internal sealed record BegunReads(ReadBatch Batch, ImmutableArray<ReadAnswer> Answers, ByteBudget Room, StoreGaps Gaps)
{
    public bool IsComplete => Answers.Length == Batch.Items.Length;

    public ReadOnlySpan<ReadItem> Rest => Batch.Items.AsSpan()[Answers.Length..];

    public KeyRead[] KeysLeft() => [.. Batch.Items.Skip(Answers.Length).Select(KeyOf)];

    private static KeyRead KeyOf(ReadItem item) => new(new RecordKey(item.Key, item.HintFor), item.DigestOnly);
}

/// <summary>Answers batches of reads from a store.</summary>
/// <param name="answerBytes">See <see cref="StorageReplica.Props"/>.</param>
/// <param name="isWitness">The answers count in quorums, so a read within a gap of the store fails.</param>
internal sealed class RecordReads(NodeId self, IStorageEngine engine, int answerBytes, bool isWitness = true)
{
    /// <summary>The usual limit on one answer.</summary>
    public const int UsualBytes = 512 << 10;

    // In an answer, with its marks.
    private const int DigestBytes = 10;

    private const int MinReadsToPrefetch = 16;

    /// <summary>Begins a batch without any read.</summary>
    public BegunReads Begin(ReadBatch reads) => new(reads, [], RoomFor(reads), engine.Gaps);

    /// <summary>Answers the reads up to the first whose record is not in memory.</summary>
    public BegunReads BeginInMemory(ReadBatch reads)
    {
        var answers = ImmutableArray.CreateBuilder<ReadAnswer>(reads.Items.Length);
        var (room, gaps) = (RoomFor(reads), engine.Gaps);
        if (reads.Items.Length >= MinReadsToPrefetch)
            engine.Prefetch([.. reads.Items.Select(item => item.Key)], reads.Items[0].DigestOnly);
        foreach (var item in reads.Items)
        {
            var key = new RecordKey(item.Key, item.HintFor);
            var found = item.DigestOnly ? DigestOf(engine.FindDigest(key)) : SetOf(item, engine.Find(key), ref room);
            if (found is not { } answer) break;
            answers.Add(answer);
            if (item.Trace is not null) NodeTraces.Apply(item.Trace, "read", self)?.Dispose();
        }
        return new BegunReads(reads, answers.DrainToImmutable(), room, gaps);
    }

    /// <summary>The response to a batch that <see cref="BegunReads.IsComplete"/>.</summary>
    public ReadAnswers ResponseTo(BegunReads reads) => OutsideGaps(reads, reads.Answers);

    /// <summary>Answers the rest of a batch, and waits for the disk if need be.</summary>
    public ReadAnswers Finish(BegunReads reads, DamagedRecords damaged)
    {
        var answers = ImmutableArray.CreateBuilder<ReadAnswer>(reads.Batch.Items.Length);
        answers.AddRange(reads.Answers);
        var (room, largest) = (reads.Room, 0L);
        foreach (var item in reads.Rest)
        {
            using var span = NodeTraces.Apply(item.Trace, "read", self);
            var key = new RecordKey(item.Key, item.HintFor);
            var answer = item.DigestOnly
                ? DigestOf(damaged.TryDigest(engine, key))
                : (room.Fits(largest) ? null : DigestIfTooLarge(item, damaged, room))
                    ?? SetOf(item, damaged.TryRead(engine, key), ref room);
            largest = Math.Max(largest, answer?.Set?.Bytes ?? 0);
            answers.Add(answer ?? ReadAnswer.Failed);
        }
        return OutsideGaps(reads, answers.MoveToImmutable());
    }

    // A gap may have closed or opened during the reads.
    private ReadAnswers OutsideGaps(BegunReads reads, ImmutableArray<ReadAnswer> answers)
    {
        var (before, after) = (reads.Gaps, engine.Gaps);
        if (!isWitness || (before.IsEmpty && after.IsEmpty)) return new ReadAnswers(answers);
        var counted = reads.Batch.Items.Zip(answers, (item, answer) => Counts(item) ? answer : ReadAnswer.Failed);
        return new ReadAnswers([.. counted]);

        bool Counts(ReadItem item) => item.HintFor is not null
            || (Completeness.Counts(before, item.Key.Token) && Completeness.Counts(after, item.Key.Token));
    }

    // The asker reads a record that does not fit again, and no cache holds a large one meanwhile.
    private ReadAnswer? DigestIfTooLarge(ReadItem item, DamagedRecords damaged, ByteBudget room) =>
        item is { HintFor: null, OmitsValues: false }
        && damaged.TrySummary(engine, item.Key) is { Digest: not 0 } summary && !room.Fits(summary.Bytes)
            ? DigestOf(summary.Digest)
            : null;

    private static ReadAnswer? DigestOf(ulong? digest) => digest is { } known ? new ReadAnswer(null, known) : null;

    private static ReadAnswer? SetOf(ReadItem item, Record? record, ref ByteBudget room)
    {
        if (record is null) return null;
        var set = item.OmitsValues ? record.Versions.WithoutValues() : record.Versions;
        var bytes = RecordSizes.Of(item.Key, set);
        return bytes <= RecordSizes.SliceBytes && room.TryTake(bytes)
            ? new ReadAnswer(set, 0) : new ReadAnswer(null, record.Digest(item.Key));
    }

    private ByteBudget RoomFor(ReadBatch reads) => new(answerBytes - ((long)DigestBytes * reads.Items.Length));
}
