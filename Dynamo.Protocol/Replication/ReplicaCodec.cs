using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Listing;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

internal static class ReplicaCodec
{
    // Precedes the outcomes of a write batch, and is no outcome itself.
    private const byte IncompleteMark = 3;

    private const byte DigestRead = 0;
    private const byte WholeRead = 1;
    private const byte FailedRead = 2;

    // Flags of a read.
    private const byte DigestOnly = 1, OmitsValues = 2;

    // Flags in the page size of a listing.
    private const int SpansBuckets = 1 << 30, AllowsStale = 1 << 29;

    // Precedes the answers to a read, or the last byte of a listing's page.
    private const byte RefusesWrites = 3;

    // Added to an item's last byte: its trace follows.
    private const byte Traced = 0x80;

    public static void Write(ByteWriter to, ReadBatch batch)
    {
        to.Count(batch.Items.Length);
        foreach (var item in batch.Items)
        {
            to.PlacedKey(item.Key);
            to.MaybeNode(item.HintFor);
            WriteTraced(to, (byte)((item.DigestOnly ? DigestOnly : 0) | (item.OmitsValues ? OmitsValues : 0)), item.Trace);
        }
    }

    public static ReadBatch ReadReads(ref ByteReader from)
    {
        var items = ImmutableArray.CreateBuilder<ReadItem>(from.ListLength(13));
        while (items.Count < items.Capacity)
        {
            var (key, hintFor) = (from.PlacedKey(), from.MaybeNode());
            var flags = ReadTraced(ref from, out var trace);
            if (flags > (DigestOnly | OmitsValues)) throw new MalformedBytesException($"unknown read flags {flags}");
            items.Add(new ReadItem(key, hintFor,
                (flags & DigestOnly) != 0)
            { Trace = trace, OmitsValues = flags >= OmitsValues });
        }
        return new ReadBatch(items.MoveToImmutable());
    }

    private static void WriteTraced(ByteWriter to, byte value, TraceParent? trace)
    {
        to.Byte((byte)(value | (trace is null ? 0 : Traced)));
        trace?.Write(to);
    }

    private static byte ReadTraced(ref ByteReader from, out TraceParent? trace)
    {
        var value = from.Byte();
        trace = value < Traced ? null : TraceParent.Read(ref from);
        return (byte)(value & ~Traced);
    }

    public static void Write(ByteWriter to, ReadAnswers answers)
    {
        to.Count(answers.Answers.Length);
        if (answers.RefusesWrites) to.Byte(RefusesWrites);
        foreach (var answer in answers.Answers)
        {
            to.Byte(answer.IsFailed ? FailedRead : answer.Set is null ? DigestRead : WholeRead);
            if (answer.Set is not null) VersionCodec.Write(to, answer.Set);
            else if (!answer.IsFailed) to.Fixed64(answer.Digest);
        }
    }

    public static ReadAnswers ReadReadAnswers(ref ByteReader from)
    {
        var answers = ImmutableArray.CreateBuilder<ReadAnswer>(from.ListLength());
        var refusesWrites = from.TrySkip([RefusesWrites]);
        while (answers.Count < answers.Capacity) answers.Add(ReadReadAnswer(ref from));
        return new ReadAnswers(answers.MoveToImmutable()) { RefusesWrites = refusesWrites };
    }

    private static ReadAnswer ReadReadAnswer(ref ByteReader from) => from.Byte() switch
    {
        DigestRead => new ReadAnswer(null, from.Fixed64()),
        WholeRead => new ReadAnswer(VersionCodec.ReadVersionSet(ref from), 0),
        FailedRead => ReadAnswer.Failed,
        var form => throw new MalformedBytesException($"unknown response format {form}"),
    };

    public static void Write(ByteWriter to, SliceRequest asked)
    {
        to.Key(asked.Key);
        to.MaybeNode(asked.HintFor);
        WriteMaybe(to, asked.After);
    }

    public static SliceRequest ReadSliceRequest(ref ByteReader from) => new(from.Key(), from.MaybeNode(), ReadMaybeDot(ref from));

    public static void Write(ByteWriter to, SetSlice slice)
    {
        to.Bool(slice.Set is not null);
        if (slice.Set is not null) VersionCodec.Write(to, slice.Set);
        WriteMaybe(to, slice.Last);
    }

    public static SetSlice ReadSlice(ref ByteReader from) => new(from.Bool() ? VersionCodec.ReadVersionSet(ref from) : null, ReadMaybeDot(ref from));

    public static void Write(ByteWriter to, KeysRequest asked)
    {
        to.Fixed64(asked.First.Value);
        to.Fixed64(asked.Last.Value);
        to.MaybeKey(asked.After);
        to.Text(asked.Bucket);
        to.Bytes(asked.Prefix.Span);
        to.Count(asked.Max | (asked.SpansBuckets ? SpansBuckets : 0) | (asked.AllowsStale ? AllowsStale : 0));
    }

    public static KeysRequest ReadKeysRequest(ref ByteReader from)
    {
        var asked = new KeysRequest(
            new Token(from.Fixed64()), new Token(from.Fixed64()), from.MaybeKey(), from.Text(), from.Bytes(), from.Int());
        return asked with
        {
            Max = asked.Max & ~(SpansBuckets | AllowsStale),
            SpansBuckets = (asked.Max & SpansBuckets) != 0,
            AllowsStale = (asked.Max & AllowsStale) != 0,
        };
    }

    public static void Write(ByteWriter to, KeysPage page)
    {
        to.Count(page.Page.Keys.Length);
        foreach (var held in page.Page.Keys)
        {
            to.Key(held.Key);
            to.Fixed64(held.Digest);
            to.Bool(held.IsLive);
        }
        to.MaybeKey(page.Page.ScannedTo);
        if (page.RefusesWrites) to.Byte(RefusesWrites);
        to.Bool(page.Page.IsEnd);
    }

    public static KeysPage ReadKeysPage(ref ByteReader from)
    {
        var keys = ImmutableArray.CreateBuilder<ListedKey>(from.ListLength(12));
        while (keys.Count < keys.Capacity) keys.Add(new ListedKey(from.Key(), from.Fixed64(), from.Bool()));
        var (scannedTo, refusesWrites) = (from.MaybeKey(), from.TrySkip([RefusesWrites]));
        var page = new ReplicaPage(keys.MoveToImmutable(), scannedTo, from.Bool());
        return page.IsEnd || page.ScannedTo is not null
            ? new KeysPage(page) { RefusesWrites = refusesWrites }
            : throw new MalformedBytesException("a page that neither ends nor says how far it goes");
    }

    public static void Write(ByteWriter to, WriteBatch batch)
    {
        to.Count(batch.Items.Length);
        foreach (var item in batch.Items)
        {
            to.PlacedKey(item.Key);
            VersionCodec.Write(to, item.Set);
            to.MaybeNode(item.HintFor);
            to.Byte((byte)item.Conflicts);
            WriteTraced(to, (byte)item.Cause, item.Trace);
        }
    }

    public static WriteBatch ReadWrites(ref ByteReader from)
    {
        var count = from.ListLength(17);
        var items = Arrays.New(count, out Span<WriteItem> places);
        foreach (ref var place in places)
        {
            var key = from.PlacedKey();
            var (set, hintFor, mode) = (VersionCodec.ReadVersionSet(ref from), from.MaybeNode(), ReadMode(ref from));
            var cause = AdminCodec.CauseOf(ReadTraced(ref from, out var trace));
            // Repairs, hints and transfers have their tokens from a disk. A damaged one would put the record where nobody finds it.
            if (cause != WriteCause.Put) key = StorageKey.FromEncoded(key.Encoded);
            place = new WriteItem(key, set, hintFor, mode, cause) { Trace = trace };
        }
        return new WriteBatch(items);
    }

    public static void Write(ByteWriter to, WriteAnswers answers)
    {
        to.Count(answers.Outcomes.Length);
        if (answers.IsIncomplete) to.Byte(IncompleteMark);
        foreach (var outcome in answers.Outcomes) to.Byte((byte)outcome);
        to.Count(answers.Kept.Length);
        foreach (var kept in answers.Kept)
        {
            // A covered put is marked by an item beyond the batch.
            to.Count(kept.Item + (kept.IsCovered ? answers.Outcomes.Length : 0));
            to.Fixed64((ulong)kept.StampMs);
        }
    }

    public static WriteAnswers ReadWriteAnswers(ref ByteReader from)
    {
        var answers = ReadOutcomes(ref from);
        var kept = ImmutableArray.CreateBuilder<KeptWrite>(from.ListLength(9));
        while (kept.Count < kept.Capacity)
        {
            var (item, stampMs, count) = (from.Int(), (long)from.Fixed64(), answers.Outcomes.Length);
            kept.Add(item < count ? new KeptWrite(item, stampMs) : new KeptWrite(item - count, stampMs, IsCovered: true));
        }
        return answers with { Kept = kept.MoveToImmutable() };
    }

    private static WriteAnswers ReadOutcomes(ref ByteReader from)
    {
        var outcomes = ImmutableArray.CreateBuilder<WriteOutcome>(from.ListLength());
        var isIncomplete = outcomes.Capacity > 0 && from.TrySkip([IncompleteMark]);
        while (outcomes.Count < outcomes.Capacity)
        {
            var outcome = from.Byte();
            if (outcome > (byte)WriteOutcome.Refused) throw new MalformedBytesException($"unknown write outcome {outcome}");
            outcomes.Add((WriteOutcome)outcome);
        }
        return new WriteAnswers(outcomes.MoveToImmutable()) { IsIncomplete = isIncomplete };
    }

    public static void Write(ByteWriter to, KeyStatesRequest m)
    {
        to.FlaggedCount(m.Keys.Length, m.Basis is not null);
        foreach (var key in m.Keys) to.Key(key);
        if (m.Basis is not { } basis) return;
        to.Fixed32(basis.Layout);
        to.Count(basis.Call);
    }

    public static KeyStatesRequest ReadStatesRequest(ref ByteReader from)
    {
        var keys = ImmutableArray.CreateBuilder<StorageKey>();
        var count = from.FlaggedCount(out var hasBasis);
        while (keys.Count < count) keys.Add(from.Key());
        return new KeyStatesRequest(keys.DrainToImmutable()) { Basis = hasBasis ? new(from.Fixed32(), from.Count()) : null };
    }

    public static void Write(ByteWriter to, KeyStates m)
    {
        to.Count(m.States.Length);
        foreach (var (digest, hasHint) in m.States)
        {
            to.Fixed64(digest);
            to.Bool(hasHint);
        }
    }

    public static KeyStates ReadStates(ref ByteReader from)
    {
        var states = ImmutableArray.CreateBuilder<KeyState>(from.ListLength(9));
        while (states.Count < states.Capacity) states.Add(new KeyState(from.Fixed64(), from.Bool()));
        return new KeyStates(states.MoveToImmutable());
    }

    public static void Write(ByteWriter to, ReapBatch m) => Write(to, m.Items);

    public static ReapBatch ReadReap(ref ByteReader from) => new(ReadKeySets(ref from));

    public static void Write(ByteWriter to, ImmutableArray<KeySet> items)
    {
        to.Count(items.Length);
        foreach (var item in items)
        {
            to.Key(item.Key);
            VersionCodec.Write(to, item.Set);
        }
    }

    public static ImmutableArray<KeySet> ReadKeySets(ref ByteReader from)
    {
        var items = ImmutableArray.CreateBuilder<KeySet>(from.ListLength(6));
        while (items.Count < items.Capacity) items.Add(new KeySet(from.Key(), VersionCodec.ReadVersionSet(ref from)));
        return items.MoveToImmutable();
    }

    private static void WriteMaybe(ByteWriter to, Dot? dot)
    {
        to.Bool(dot is not null);
        if (dot is { } given) VersionCodec.Write(to, given);
    }

    private static Dot? ReadMaybeDot(ref ByteReader from) => from.Bool() ? VersionCodec.ReadDot(ref from) : null;

    private static ConflictMode ReadMode(ref ByteReader from) =>
        from.Byte() is var mode && mode <= (byte)ConflictMode.LastWriteWins
            ? (ConflictMode)mode : throw new MalformedBytesException($"unknown conflict mode {mode}");
}
