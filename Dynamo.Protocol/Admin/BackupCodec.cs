using Dynamo.Core.Backup;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

internal static class BackupCodec
{
    public static void Write(ByteWriter to, TakeSnapshot m)
    {
        to.Fixed64(m.Id);
        // The format has a flag here, which is always set.
        to.FlaggedCount(m.Partitions, true);
    }

    public static TakeSnapshot ReadTake(ref ByteReader from) => new(from.Fixed64(), from.FlaggedCount(out _));

    public static void Write(ByteWriter to, SnapshotQuery m) => to.Fixed64(m.Id);

    public static SnapshotQuery ReadQuery(ref ByteReader from) => new(from.Fixed64());

    public static void Write(ByteWriter to, SnapshotState m)
    {
        to.Fixed64(m.Store.Value);
        to.Double(m.Progress);
        to.Count(m.Parts.Length);
        foreach (var part in m.Parts)
        {
            to.Count(part.Partition);
            to.Text(part.Hash);
            to.Count(part.Records);
            to.Count(part.Bytes);
        }
        to.FlaggedCount(m.Unreadable, m.HasItems);
    }

    public static SnapshotState ReadState(ref ByteReader from)
    {
        var (store, progress) = (new StoreId(from.Fixed64()), from.Double());
        var parts = from.List(4, static (ref item) => new PartDigest(item.Int(), item.Text(), item.Count(), item.Count()));
        return new SnapshotState(store, progress, parts, from.FlaggedCount(out var hasItems)) { HasItems = hasItems };
    }

    public static void Write(ByteWriter to, SnapshotRecordsRequest m)
    {
        to.Fixed64(m.Id);
        to.Count(m.Partition);
        Write(to, m.At);
    }

    public static SnapshotRecordsRequest ReadRecordsRequest(ref ByteReader from) => new(from.Fixed64(), from.Int(), ReadPlace(ref from));

    public static void Write(ByteWriter to, HintRecordsRequest m)
    {
        to.Node(m.Owner);
        Write(to, m.At);
    }

    public static HintRecordsRequest ReadHintsRequest(ref ByteReader from) => new(from.Node(), ReadPlace(ref from));

    public static void Write(ByteWriter to, RecordsPage m)
    {
        to.Bytes(m.Page.Content.Span);
        to.Count(m.Page.Records);
        to.Bool(m.Page.Next is not null);
        if (m.Page.Next is { } next) Write(to, next);
    }

    public static RecordsPage ReadPage(ref ByteReader from) => new(new BackupPage(from.Bytes(), from.Int(), from.Bool() ? ReadPlace(ref from) : null));

    public static void Write(ByteWriter to, HoldReaping m)
    {
        to.Fixed64(m.Id);
        to.Bool(m.IsRenewal);
    }

    public static void Write(ByteWriter to, ReapingHeld m)
    {
        to.Fixed64((ulong)m.ClusterMs);
        to.Count(m.MaxSkewMs);
    }

    public static void Write(ByteWriter to, DropSnapshot m) => to.Fixed64(m.Id);

    public static DropSnapshot ReadDrop(ref ByteReader from) => new(from.Fixed64());

    public static void Write(ByteWriter to, LossesAccepted m) => to.Count(m.Partitions);

    public static LossesAccepted ReadLossesAccepted(ref ByteReader from) => new(from.Int());

    public static void Write(ByteWriter to, CoverageQuery m) => to.Fixed64(m.Id);

    public static CoverageQuery ReadCoverageQuery(ref ByteReader from) => new(from.Fixed64());

    public static void Write(ByteWriter to, SnapshotCoverage m)
    {
        Write(to, m.Coverage.Owned);
        Write(to, m.Coverage.Incomplete);
        to.Count(m.Coverage.MinCopies);
        to.Bool(m.Coverage.HasDamagedHints);
        Write(to, m.Coverage.Lost);
    }

    public static SnapshotCoverage ReadCoverage(ref ByteReader from) =>
        new(new ReplicaCoverage(ReadPartitions(ref from), ReadPartitions(ref from), from.Int(), from.Bool())
        {
            Lost = ReadPartitions(ref from),
        });

    private static void Write(ByteWriter to, PartitionSet partitions)
    {
        to.Count(partitions.Words.Length);
        foreach (var word in partitions.Words) to.Fixed64(word);
    }

    private static PartitionSet ReadPartitions(ref ByteReader from)
    {
        var words = new ulong[from.ListLength(sizeof(ulong))];
        for (var i = 0; i < words.Length; i++) words[i] = from.Fixed64();
        return PartitionSet.Of(words);
    }

    public static void Write(ByteWriter to, BackupPlace place)
    {
        to.MaybeKey(place.After);
        to.MaybeKey(place.Cut);
        if (place.CutAt is { } dot) VersionCodec.Write(to, dot);
    }

    public static BackupPlace ReadPlace(ref ByteReader from)
    {
        var (after, cut) = (from.MaybeKey(), from.MaybeKey());
        return new BackupPlace(after, cut, cut is null ? null : VersionCodec.ReadDot(ref from));
    }
}
