using System.Collections.Immutable;
using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>Asks a hint buffer for the next keys of a bucket that it holds for an owner.</summary>
internal sealed record HintKeysRequest(NodeId Owner, string Bucket, StorageKey? After) : IWireMessage;

/// <param name="Context">Sealed. A delete with this context replaces the hint's values.</param>
internal readonly record struct HintKey(StorageKey Key, ReadOnlyMemory<byte> Context);

/// <param name="ScannedTo">Where the next page starts; null: this page is the last.</param>
internal sealed record HintKeys(ImmutableArray<HintKey> Keys, StorageKey? ScannedTo) : IWireMessage;

internal static class HintCodec
{
    public static void Write(ByteWriter to, HintKeysRequest m)
    {
        to.Node(m.Owner);
        to.Text(m.Bucket);
        to.MaybeKey(m.After);
    }

    public static HintKeysRequest ReadRequest(ref ByteReader from) => new(from.Node(), from.Text(), from.MaybeKey());

    public static void Write(ByteWriter to, HintKeys m)
    {
        to.Count(m.Keys.Length);
        foreach (var (key, context) in m.Keys)
        {
            to.Key(key);
            to.Bytes(context.Span);
        }
        to.MaybeKey(m.ScannedTo);
    }

    public static HintKeys ReadKeys(ref ByteReader from) =>
        new(from.List(4, static (ref item) => new HintKey(item.Key(), item.Bytes())), from.MaybeKey());
}
