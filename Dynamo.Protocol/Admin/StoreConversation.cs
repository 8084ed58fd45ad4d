using System.Collections.Immutable;
using Dynamo.Core.Storage;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>Asks for a node's <see cref="UpkeepState"/>, after making the changes that it names.</summary>
/// <param name="Compact">Start a full compaction, unless one runs.</param>
/// <param name="MoveRate">The new rate of bulk moves in bytes per second; 0 keeps the rate.</param>
internal sealed record UpkeepRequest(bool Compact = false, long MoveRate = 0) : IWireMessage;

/// <param name="Compactions">The compactions that were requested and have ended since the node started.</param>
/// <param name="Failure">Why the last of them failed; empty: it succeeded.</param>
internal sealed record UpkeepState(long DiskBytes, long MoveRate, bool IsCompacting, long Compactions, string Failure)
    : IWireMessage;

/// <summary>Asks for the sizes of a node's buckets whose names follow one.</summary>
internal sealed record BucketSizesRequest(string After) : IWireMessage;

/// <param name="Buckets">At most 1,000. Only an empty page is the last.</param>
internal sealed record BucketSizesPage(ImmutableArray<BucketSize> Buckets) : IWireMessage;

internal static class StoreCodec
{
    public static void Write(ByteWriter to, UpkeepRequest m)
    {
        to.Bool(m.Compact);
        to.Count(m.MoveRate);
    }

    public static UpkeepRequest ReadUpkeep(ref ByteReader from) => new(from.Bool(), from.Count());

    public static void Write(ByteWriter to, UpkeepState m)
    {
        to.Count(m.DiskBytes);
        to.Count(m.MoveRate);
        to.Bool(m.IsCompacting);
        to.Count(m.Compactions);
        to.Text(m.Failure);
    }

    public static UpkeepState ReadState(ref ByteReader from) =>
        new(from.Count(), from.Count(), from.Bool(), from.Count(), from.Text());

    public static void Write(ByteWriter to, BucketSizesRequest m) => to.Text(m.After);

    public static BucketSizesRequest ReadSizesRequest(ref ByteReader from) => new(from.Text());

    public static void Write(ByteWriter to, BucketSizesPage m)
    {
        to.Count(m.Buckets.Length);
        foreach (var (bucket, keys, bytes) in m.Buckets)
        {
            to.Text(bucket);
            to.Count(keys);
            to.Count(bytes);
        }
    }

    public static BucketSizesPage ReadSizes(ref ByteReader from) =>
        new(from.List(3, static (ref item) => new BucketSize(item.Text(), item.Count(), item.Count())));
}
