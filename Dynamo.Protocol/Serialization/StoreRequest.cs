using Dynamo.Core.Tombstones;

namespace Dynamo.Protocol;

/// <summary>A request that carries records to a store, or fetches them from it.</summary>
internal abstract record StoreRequest : IWireMessage
{
    /// <summary>That of the sender's store. Null: the sender is no node, or knows no cluster yet.</summary>
    internal RollStamp? Stamp { get; init; }
}
