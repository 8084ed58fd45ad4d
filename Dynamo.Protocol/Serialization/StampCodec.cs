using Dynamo.Core.Tombstones;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>A stamped <see cref="StoreRequest"/>: the stamp, the kind of request, and the request in its own format.</summary>
internal static class StampCodec
{
    // The order is part of the format.
    private static readonly Type[] Kinds =
    [
        typeof(ReadBatch), typeof(WriteBatch), typeof(SliceRequest), typeof(KeysRequest), typeof(ItemsRequest),
        typeof(ChunkRequest), typeof(StepBatch), typeof(ProofBatch),
    ];

    public static void Write(ByteWriter to, StoreRequest request)
    {
        to.Count(request.Stamp!.Value.Founding);
        to.Count(request.Stamp.Value.Call);
        to.Count(Array.IndexOf(Kinds, request.GetType()));
        CodecRegistry.ByType[request.GetType()].Write(to, request);
    }

    public static StoreRequest Read(ref ByteReader from)
    {
        var (stamp, kind) = (new RollStamp(from.Count(), from.Count()), from.Int());
        return kind < Kinds.Length ? (StoreRequest)CodecRegistry.ByType[Kinds[kind]].Read(ref from) with { Stamp = stamp }
            : throw new MalformedBytesException($"unknown kind of stamped request {kind}");
    }
}
