using Dynamo.Core.Buckets;
using Dynamo.Core.Feeds;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

internal static class FeedCodec
{
    public static void Write(ByteWriter to, FeedPoll m)
    {
        to.Node(m.Member);
        to.Text(m.Bucket);
        to.Bytes(m.Prefix.Span);
        to.Optional(m.From, FeedCursor.Write);
        to.Count(m.StartMs);
        to.Fixed64(m.KnownLayout);
        to.Count(m.WaitMs);
    }

    public static FeedPoll ReadPoll(ref ByteReader from) =>
        new(from.Node(), from.Text(), from.BytesInPlace().ToArray(), from.Optional(FeedCursor.ReadPosition))
        {
            StartMs = from.Count(),
            KnownLayout = from.Fixed64(),
            WaitMs = from.Int(),
        };

    public static void Write(ByteWriter to, SlicePoll m)
    {
        Write(to, (FeedPoll)m);
        to.Fixed64(m.Slices.Bits);
    }

    public static void Write(ByteWriter to, FeedRenewal m)
    {
        to.Node(m.Member);
        to.Text(m.Bucket);
        to.Count(m.FeedId);
        to.Count(m.DeadlineMs);
        to.Optional(m.From, FeedCursor.Write);
    }

    public static FeedRenewal ReadRenewal(ref ByteReader from) =>
        new(from.Node(), from.Text(), from.Count(), from.Count(), from.Optional(FeedCursor.ReadPosition));

    public static void Write(ByteWriter to, FeedPolled m)
    {
        var (feed, nowMs, retainedUntilMs, page, share, isBuilt) = m.Report;
        foreach (var number in (ReadOnlySpan<long>)[feed.Id, feed.RetentionMs, nowMs, retainedUntilMs]) to.Count(number);
        to.List(page.Rows, row =>
        {
            to.PlacedKey(row.Key);
            to.Fixed64(row.State);
        });
        FeedCursor.Write(to, page.To);
        to.Bool(page.IsEnd);
        to.Fixed64(share.Layout);
        to.List(share.Serves.Words, to.Fixed64);
        to.List(share.Receives.Words, to.Fixed64);
        to.Bool(isBuilt);
        to.Nullable(m.Layout, Write);
    }

    public static FeedPolled ReadPolled(ref ByteReader from) => new(
        new FeedReport(
            new FeedSetting(from.Count(), from.Count()), from.Count(), from.Count(),
            new FeedRows(
                from.List(19, static (ref row) => new FeedRow(row.PlacedKey(), row.Fixed64())),
                FeedCursor.ReadPosition(ref from), from.Bool()),
            new FeedShare(from.Fixed64(), ReadPartitions(ref from), ReadPartitions(ref from)), from.Bool()),
        from.Nullable(ReadLayout));

    public static void Write(ByteWriter to, FeedRead m)
    {
        to.Node(m.Member);
        to.Text(m.Bucket);
        to.List(m.Keys, to.Key);
        to.Count(m.Part);
    }

    public static FeedRead ReadRead(ref ByteReader from) =>
        new(from.Node(), from.Text(), from.List(3, static (ref key) => key.Key()), from.Int());

    public static void Write(ByteWriter to, FeedStates m) => to.List(m.States, state =>
    {
        to.Fixed64(state.State);
        ReplyCodec.WriteReply(to, state.Got);
    });

    public static FeedStates ReadStates(ref ByteReader from) =>
        new(from.List(12, static (ref state) => new FeedState(state.Fixed64(), ReplyCodec.ReadGot(ref state))));

    public static void Write(ByteWriter to, FeedRefused m)
    {
        to.Text(m.Reason);
        to.Bool(m.IsFinal);
    }

    public static void Write(ByteWriter to, FeedsReport m) => to.List(m.Indexes, index =>
    {
        to.Text(index.Bucket);
        to.Bool(index.IsBuilt);
        to.Count(index.Tombstones);
    });

    public static FeedsReport ReadReport(ref ByteReader from) =>
        new(from.List(3, static (ref index) => new IndexReport(index.Text(), index.Bool(), index.Count())));

    private static void Write(ByteWriter to, FeedLayout layout)
    {
        StateCodec.Write(to, layout.Ring);
        to.Ints(layout.Sizes);
        to.Count(layout.Generation);
    }

    private static FeedLayout ReadLayout(ref ByteReader from) =>
        new FeedLayout(StateCodec.ReadRing(ref from), from.Ints(), from.Count()) is { Ring.To.IsNone: false } layout
        && !layout.Sizes.IsEmpty && layout.Sizes.All(n => n is >= 1 and <= QuorumRules.MaxN)
            ? layout : throw new MalformedBytesException("a feed has no ring, or an invalid N");

    private static PartitionSet ReadPartitions(ref ByteReader from) =>
        PartitionSet.Of(from.List(8, static (ref word) => word.Fixed64()));
}
