using Dynamo.Core.Versioning;
using Dynamo.Core.Wire;

namespace Dynamo.Core.Storage;

/// <summary>The named value of a store that waits for a cluster (docs/decisions/identity.md).</summary>
/// <param name="Id">The id with which the store began to wait.</param>
/// <param name="IsMarked">The operator has marked the store as a copy.</param>
internal readonly record struct WaitingRow(StoreId Id, bool IsMarked)
{
    public const string Name = "waiting";

    /// <returns>Null: the store has joined a cluster, so the row has only an id.</returns>
    public static WaitingRow? Read(ref ByteReader from)
    {
        var id = new StoreId(from.Fixed64());
        return from.AtEnd ? null : new(id, from.Bool());
    }

    public byte[] ToBytes()
    {
        var to = new ByteWriter();
        to.Fixed64(Id.Value);
        to.Bool(IsMarked);
        return to.ToArray();
    }
}
