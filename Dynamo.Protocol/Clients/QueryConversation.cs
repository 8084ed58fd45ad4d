using System.Collections.Immutable;
using Dynamo.Core.Buckets;
using Dynamo.Core.Listing;
using Dynamo.Core.Ring;

namespace Dynamo.Protocol;

/// <summary>The next items of a collection; answered by <see cref="QueryReply"/>.</summary>
/// <param name="Key">Any item of the collection.</param>
/// <param name="Max">The largest number of items in the reply.</param>
internal sealed record QueryRequest(long Id, StorageKey Key, SortRange Range, int Max, QuorumOverrides Quorum, int TimeoutMs)
    : ClientRequest(Id, Key, Quorum, TimeoutMs, IsForwarded: false)
{
    public override string Operation => "query";

    /// <summary>The reply is to have a <see cref="PageTally"/>. Nodes of 0.15.0 ignore this.</summary>
    public bool WantsTally { get; init; }

    /// <summary>With a tally, the reply counts the items on which the replicas agree, in place of listing them.</summary>
    public bool IsCount { get; init; }

    internal int PageSize => Math.Clamp(Max, 1, PageMerge.MaxKeys);

    internal bool OmitsItems => WantsTally && IsCount;

    internal PageTally? TallyOf(int examined, int live) => WantsTally ? new(examined, IsCount ? live : 0) : null;
}

/// <param name="Got">Null: the replicas differ or the item is large, so the client gets it.</param>
internal readonly record struct QueriedItem(ReadOnlyMemory<byte> SortKey, GetReply? Got);

/// <param name="Examined">The records that were read, including deleted and expired ones.</param>
/// <param name="Counted">The live items that a count has left out.</param>
internal readonly record struct PageTally(int Examined, int Counted);

/// <param name="ScannedTo">The last sort key that was examined; empty: the query is at its end.</param>
/// <param name="R">The number of primaries that a get of an item needs.</param>
internal sealed record QueryReply(long Id, ImmutableArray<QueriedItem> Items, ReadOnlyMemory<byte> ScannedTo, int R)
    : ClientReply(Id)
{
    /// <summary>Null: the request wanted none, or its coordinator runs 0.15.0.</summary>
    public PageTally? Tally { get; init; }

    /// <summary>The coordinator and its <see cref="ClientReplies.StateHash"/>. The client sets this, and it is not sent.</summary>
    public (NodeId Node, ulong StateHash) ServedBy { get; init; }
}
