using System.Collections.Immutable;
using Dynamo.Actors.Telemetry;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Storage;

/// <summary>Answers batches of reads from a store.</summary>
/// <param name="answerBytes">See <see cref="StorageReplica.Props"/>.</param>
/// <param name="isWitness">The answers count in quorums, so a read within a gap of the store fails.</param>
internal sealed class RecordReads(NodeId self, IStorageEngine engine, int answerBytes, bool isWitness = true)
{
    /// <summary>The usual limit on one answer.</summary>
    public const int UsualBytes = 512 << 10;

    // In an answer, with its marks.
    private const int DigestBytes = 10;

    public static KeyRead[] KeysOf(ReadBatch reads) =>
        [.. reads.Items.Select(item => new KeyRead(new RecordKey(item.Key, item.HintFor), item.DigestOnly))];

    /// <returns>Null: some of the records are not in memory.</returns>
    public ReadAnswers? AnswerFromMemory(ReadBatch reads)
    {
        var answers = ImmutableArray.CreateBuilder<ReadAnswer>(reads.Items.Length);
        var (room, gaps) = (RoomFor(reads), engine.Gaps);
        for (var i = 0; i < reads.Items.Length; i++)
        {
            var item = reads.Items[i];
            var key = new RecordKey(item.Key, item.HintFor);
            var found = item.DigestOnly ? DigestOf(engine.FindDigest(key)) : SetOf(item, engine.Find(key), ref room);
            if (found is not { } answer) return null;
            answers.Add(answer);
        }
        foreach (var item in reads.Items)
            if (item.Trace is not null) NodeTraces.Apply(item.Trace, "read", self)?.Dispose();
        return OutsideGaps(reads, answers, gaps);
    }

    /// <summary>Waits for the disk if need be.</summary>
    public ReadAnswers Answer(ReadBatch reads, DamagedRecords damaged)
    {
        var answers = ImmutableArray.CreateBuilder<ReadAnswer>(reads.Items.Length);
        var (room, gaps, largest) = (RoomFor(reads), engine.Gaps, 0L);
        foreach (var item in reads.Items)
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
        return OutsideGaps(reads, answers, gaps);
    }

    // A gap may have closed or opened during the reads.
    private ReadAnswers OutsideGaps(ReadBatch reads, ImmutableArray<ReadAnswer>.Builder answers, StoreGaps before)
    {
        var after = engine.Gaps;
        for (var i = 0; isWitness && !(before.IsEmpty && after.IsEmpty) && i < answers.Count; i++)
            if (reads.Items[i] is { HintFor: null, Key.Token: var token }
                && !(Completeness.Counts(before, token) && Completeness.Counts(after, token)))
                answers[i] = ReadAnswer.Failed;
        return new ReadAnswers(answers.MoveToImmutable());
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
