using System.Collections.Immutable;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Protocol;

/// <summary>Asks a node to contact another one, so that gossip brings that into the cluster.</summary>
internal sealed record Introduce(NodeAddress To) : IWireMessage;

/// <summary>Asks a node whether it reaches another one at an address; answered by <see cref="ReachReport"/> when that answers, or after the time limit.</summary>
internal sealed record ReachRequest(NodeId Node, NodeAddress At, int TimeoutMs) : IWireMessage;

internal sealed record ReachReport(bool IsReached) : IWireMessage;

/// <summary>Asks a node why it does not gossip with a peer.</summary>
internal sealed record RefusalQuery(NodeId Node, NodeAddress At) : IWireMessage;

/// <param name="Reason">Empty: neither refuses the other.</param>
internal sealed record RefusalReport(string Reason) : IWireMessage;

/// <summary>Stages a change for a node; answered by <see cref="ChangeAccepted"/> or <see cref="AdminRefused"/>.</summary>
/// <param name="By">With <see cref="ChangeKind.Replace"/>: the node that takes over.</param>
internal sealed record StageChange(NodeId Node, ChangeKind Kind, NodeId? By) : IWireMessage;

/// <summary>Clears all staged changes.</summary>
internal sealed record ClearChanges : IWireMessage
{
    public static readonly ClearChanges Instance = new();
}

/// <summary>Commits the plan of the staged changes. Refused when the node's own state leads to another plan.</summary>
internal sealed record CommitPlan(long BaseEpoch, ulong PlanId) : IWireMessage;

/// <summary>As <see cref="CommitPlan"/>, but the plan waits for members that are down.</summary>
internal sealed record CommitWhenPossible(CommitPlan Plan) : IWireMessage;

/// <summary>Stages a doubling of the partition count.</summary>
internal sealed record StageSplit : IWireMessage
{
    public static readonly StageSplit Instance = new();
}

/// <param name="Staged">The number of changes staged now.</param>
/// <param name="Epoch">The epoch of the node's current ring.</param>
internal sealed record ChangeAccepted(int Staged, long Epoch) : IWireMessage;

/// <summary>Asks a node for the partitions that it is receiving or handing off, from a partition on.</summary>
internal sealed record TransfersRequest(int From) : IWireMessage;

/// <summary>One partition in transfer.</summary>
/// <param name="From">Null while no source is chosen, or when the copies of a former owner go to all owners.</param>
/// <param name="Keys">Keys moved so far.</param>
/// <param name="Progress">0 to 1, by the tokens covered.</param>
/// <param name="Waiting">The reason why nothing moves now; empty: it moves.</param>
internal sealed record TransferReport(int Partition, NodeId? From, NodeId? To, long Keys, long Bytes, long BytesPerSecond, double Progress, long ElapsedMs, string Waiting)
{
    /// <summary>Milliseconds to go at the pace so far; -1: unknown.</summary>
    public long RemainingMs => Progress is > 0 and < 1 ? (long)(ElapsedMs * (1 - Progress) / Progress) : -1;
}

/// <param name="Reports">By partition, as many as fit the message. Only an empty one says that there are no more.</param>
internal sealed record TransferReports(ImmutableArray<TransferReport> Reports) : IWireMessage;

/// <summary>Asks an owner for records of a partition, in token order, after a key.</summary>
/// <param name="MaxBytes">The chunk ends at this size; one record always fits.</param>
internal sealed record ChunkRequest(int Partition, StorageKey? After, int MaxBytes) : StoreRequest;

internal sealed record TransferChunk(ImmutableArray<KeySet> Records, bool IsLast) : IWireMessage;

/// <summary>Asks a node to stop coordinating requests, or to begin again; answered by <see cref="DrainState"/>.</summary>
internal sealed record DrainRequest(bool IsOn) : IWireMessage;

/// <param name="InFlight">Requests that the node still coordinates.</param>
/// <param name="HintsHeld">Hints that it still keeps for others.</param>
internal sealed record DrainState(bool IsOn, int InFlight, long HintsHeld) : IWireMessage;

/// <summary>Asks a node for the number of hints it keeps for each owner.</summary>
internal sealed record HintsRequest : IWireMessage
{
    public static readonly HintsRequest Instance = new();
}

internal readonly record struct HintsFor(NodeId Owner, long Hints);

internal sealed record HintsHeld(ImmutableArray<HintsFor> Hints) : IWireMessage;
