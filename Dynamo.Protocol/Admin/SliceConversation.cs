using System.Collections.Immutable;
using Dynamo.Core.Feeds;
using Dynamo.Core.Indexes;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>Asks a node for its share of the declared indexes of some buckets.</summary>
internal sealed record SlicesRequest(ImmutableArray<string> Buckets) : IWireMessage;

internal sealed record SlicesReport(ImmutableArray<SliceReport> Indexes) : IWireMessage;

/// <param name="Label">Of the generation.</param>
/// <param name="Position">Null: the node has not resumed yet.</param>
/// <param name="Changes">The events that the node has applied since it started.</param>
/// <param name="Untracked">Those of them that may have left dead entries.</param>
/// <param name="KeepsCursor">The node saves the cursor of the whole range, and succeeds.</param>
/// <param name="Failure">Empty while the node makes progress in its slices.</param>
internal sealed record SliceReport(
    string Bucket, string Name, string Label, SliceSet Slices, IndexCheckpoint? Position, long Changes, long Untracked,
    bool KeepsCursor, string Failure);

/// <summary>Asks a node to index all earlier writes of its slices; answered by <see cref="SlicesCaughtUp"/>.</summary>
/// <param name="Label">Of the generation.</param>
internal sealed record SlicesCatchUp(string Bucket, string Name, string Label) : IWireMessage
{
    /// <summary>After this time the node responds without slices.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);
}

internal sealed record SlicesCaughtUp(SliceSet Slices) : IWireMessage;

internal static class SliceCodec
{
    public static void Write(ByteWriter to, SlicesCatchUp m)
    {
        to.Text(m.Bucket);
        to.Text(m.Name);
        to.Text(m.Label);
    }

    public static void Write(ByteWriter to, SlicesReport m) => to.List(m.Indexes, index =>
    {
        to.Text(index.Bucket);
        to.Text(index.Name);
        to.Text(index.Label);
        to.Fixed64(index.Slices.Bits);
        to.Nullable(index.Position, Write);
        to.Count(index.Changes);
        to.Count(index.Untracked);
        to.Bool(index.KeepsCursor);
        to.Text(index.Failure);
    });

    public static SlicesReport ReadReport(ref ByteReader from) => new(from.List(16, static (ref item) => new SliceReport(
        item.Text(), item.Text(), item.Text(), new(item.Fixed64()), item.Nullable(ReadPosition), item.Count(), item.Count(),
        item.Bool(), item.Text())));

    private static void Write(ByteWriter to, IndexCheckpoint position)
    {
        to.Text(position.Cursor);
        to.Text(position.Origin ?? "");
        to.Optional(position.KeysRead, (_, keys) => to.Count(keys));
        to.Optional(position.CaughtUpMs, (_, ms) => to.Count(ms));
        to.Count(position.Fill ?? 0);
        to.Count(position.Build);
    }

    private static IndexCheckpoint ReadPosition(ref ByteReader from) => new(
        from.Text(), from.Text(), from.Optional(static (ref keys) => keys.Count()), from.Optional(static (ref ms) => ms.Count()))
    {
        Fill = from.Count(),
        Build = from.Count(),
    };
}
