using Dynamo.Core.Ring;
using Dynamo.Core.Wire;

namespace Dynamo.Protocol;

/// <summary>Restores or discards the next page of the records that an old store has set aside. Since 0.8.0.</summary>
/// <param name="Bucket">Empty: all buckets.</param>
internal sealed record SetAsideOrder(bool Restores, string Bucket, StorageKey? After) : IWireMessage;

/// <param name="Last">Null: no page follows.</param>
internal sealed record SetAsidePage(int Records, StorageKey? Last) : IWireMessage;

internal static class SetAsideCodec
{
    public static void Write(ByteWriter to, SetAsideOrder m)
    {
        to.Bool(m.Restores);
        to.Text(m.Bucket);
        to.MaybeKey(m.After);
    }

    public static SetAsideOrder ReadOrder(ref ByteReader from) => new(from.Bool(), from.Text(), from.MaybeKey());

    public static void Write(ByteWriter to, SetAsidePage m)
    {
        to.Count(m.Records);
        to.MaybeKey(m.Last);
    }

    public static SetAsidePage ReadPage(ref ByteReader from) => new(from.Int(), from.MaybeKey());
}
