using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Ring;

namespace Dynamo.Protocol;

/// <summary>The next items of a collection; answered by <see cref="QueryReply"/>.</summary>
/// <param name="Key">Any item of the collection.</param>
/// <param name="Max">The largest number of items in the reply.</param>
internal sealed record QueryRequest(long Id, StorageKey Key, SortRange Range, int Max, QuorumOverrides Quorum, int TimeoutMs)
    : ClientRequest(Id, Key, Quorum, TimeoutMs, IsForwarded: false)
{
    public override string Operation => "query";
}

/// <param name="Got">Null: the replicas differ or the item is large, so the client gets it.</param>
internal readonly record struct QueriedItem(ReadOnlyMemory<byte> SortKey, GetReply? Got);

/// <param name="ScannedTo">The last sort key that was examined; empty: the query is at its end.</param>
/// <param name="R">The number of primaries that a get of an item needs.</param>
internal sealed record QueryReply(long Id, ImmutableArray<QueriedItem> Items, ReadOnlyMemory<byte> ScannedTo, int R)
    : ClientReply(Id)
{
    /// <summary>The coordinator and its <see cref="ClientReplies.StateHash"/>. The client sets this, and it is not sent.</summary>
    public (NodeId Node, ulong StateHash) ServedBy { get; init; }
}
