using System.Collections.Immutable;
using Dynamo.Core.Feeds;
using Dynamo.Core.Ring;
using Dynamo.Core.Storage;

namespace Dynamo.Protocol;

/// <summary>A consumer's request to one member. Any other node relays it.</summary>
internal abstract record FeedRequest(NodeId Member, string Bucket) : IWireMessage;

/// <summary>Asks for the next rows of the member's index; answered by <see cref="FeedPolled"/>.</summary>
/// <param name="From">Null: the consumer has no position at this member.</param>
internal record FeedPoll(NodeId Member, string Bucket, ReadOnlyMemory<byte> Prefix, FeedPosition? From)
    : FeedRequest(Member, Bucket)
{
    /// <summary>As <see cref="StartMs"/>: the response has no rows, and the position of the last commit.</summary>
    public const long AtHead = long.MaxValue;

    public const int MaxWaitMs = 4000;

    /// <inheritdoc cref="FeedCursor" path="/param[@name='StartMs']"/>
    public long StartMs { get; init; }

    /// <summary>The id of the layout that the member has sent last.</summary>
    public ulong KnownLayout { get; init; }

    /// <summary>The member may wait this long for a row.</summary>
    public int WaitMs { get; init; }
}

/// <summary>A poll for the rows of some token ranges only.</summary>
internal sealed record SlicePoll : FeedPoll
{
    public SlicePoll(FeedPoll poll, SliceSet slices)
        : base(poll) => Slices = slices;

    public SliceSet Slices { get; }
}

/// <summary>
/// Asks whether a cursor that seems to have expired is still valid. Answered by a
/// <see cref="FeedPolled"/> without rows, or by a final <see cref="FeedRefused"/> with the cause of the feed's end.
/// </summary>
/// <param name="From">Null: the cursor has no position at this member.</param>
internal sealed record FeedRenewal(NodeId Member, string Bucket, long FeedId, long DeadlineMs, FeedPosition? From)
    : FeedRequest(Member, Bucket);

/// <param name="Layout">Null: the consumer knows it.</param>
internal sealed record FeedPolled(FeedReport Report, FeedLayout? Layout) : IWireMessage;

/// <summary>Asks for the states of keys that the member has listed; answered by <see cref="FeedStates"/>.</summary>
/// <param name="Part">The part of the first key's state, if that does not fit one message.</param>
internal sealed record FeedRead(NodeId Member, string Bucket, ImmutableArray<StorageKey> Keys, int Part = 0)
    : FeedRequest(Member, Bucket)
{
    public const int MaxKeys = 1000;
}

/// <param name="State">See <see cref="FeedRow.State"/>.</param>
internal readonly record struct FeedState(ulong State, GetReply Got);

/// <summary>The states of the first keys of a <see cref="FeedRead"/>: at least one. A part of a state comes alone.</summary>
internal sealed record FeedStates(ImmutableArray<FeedState> States) : IWireMessage;

/// <param name="IsFinal">The request is invalid in this cluster, so no other member would serve it.</param>
internal sealed record FeedRefused(string Reason, bool IsFinal = false) : IWireMessage
{
    /// <inheritdoc cref="FeedRules.IsShortened"/>
    public bool IsOfShorterRetention { get; init; }
}

/// <summary>Asks a node for the state of its feed indexes.</summary>
internal sealed record FeedsRequest : IWireMessage
{
    public static readonly FeedsRequest Instance = new();
}

internal sealed record IndexReport(string Bucket, bool IsBuilt, long Tombstones);

internal sealed record FeedsReport(ImmutableArray<IndexReport> Indexes) : IWireMessage;
