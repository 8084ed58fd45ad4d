using System.Collections.Immutable;
using Dynamo.Core.Losses;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>Restores or discards the next page of the records that an old store has set aside.</summary>
/// <param name="Bucket">Empty: all buckets.</param>
internal record SetAsideOrder(bool Restores, string Bucket, StorageKey? After) : IWireMessage;

/// <summary>Discards the next page, even if it may hold the only copy of a write.</summary>
internal sealed record ForcedDiscard(string Bucket, StorageKey? After) : SetAsideOrder(Restores: false, Bucket, After);

/// <summary>Compares the next page of set-aside records with their replicas.</summary>
/// <param name="Bucket">Empty: all buckets.</param>
internal sealed record SetAsideQuery(string Bucket, StorageKey? After) : IWireMessage;

/// <param name="Last">Null: no page follows.</param>
internal sealed record SetAsideCounts(ImmutableArray<OldRecordCount> Buckets, StorageKey? Last) : IWireMessage;

/// <param name="Last">Null: no page follows.</param>
internal sealed record SetAsidePage(int Records, StorageKey? Last) : IWireMessage;

internal static class SetAsideCodec
{
    public static void Write(ByteWriter to, SetAsideOrder m)
    {
        to.Bool(m.Restores);
        WritePosition(to, m.Bucket, m.After);
    }

    public static void Write(ByteWriter to, ForcedDiscard m) => WritePosition(to, m.Bucket, m.After);

    public static void Write(ByteWriter to, SetAsideQuery m) => WritePosition(to, m.Bucket, m.After);

    public static SetAsideOrder ReadOrder(ref ByteReader from) => new(from.Bool(), from.Text(), from.MaybeKey());

    public static void Write(ByteWriter to, SetAsidePage m)
    {
        to.Count(m.Records);
        to.MaybeKey(m.Last);
    }

    public static SetAsidePage ReadPage(ref ByteReader from) => new(from.Int(), from.MaybeKey());

    public static void Write(ByteWriter to, SetAsideCounts m)
    {
        to.List(m.Buckets, count =>
        {
            to.Text(count.Bucket);
            to.Count(count.Records);
            to.Count(count.Uncovered);
        });
        to.MaybeKey(m.Last);
    }

    public static SetAsideCounts ReadCounts(ref ByteReader from) =>
        new(from.List(3, static (ref count) => new OldRecordCount(count.Text(), count.Count(), count.Count())),
            from.MaybeKey());

    private static void WritePosition(ByteWriter to, string bucket, StorageKey? after)
    {
        to.Text(bucket);
        to.MaybeKey(after);
    }
}
