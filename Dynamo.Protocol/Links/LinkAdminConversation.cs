using System.Collections.Immutable;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Protocol;

// Requests of administrators, clients and members to a link actor of their own data centre. Any may get AdminRefused.

/// <summary>Links the cluster that has a node at the address. Like all orders, answered by a report with the state.</summary>
internal sealed record LinkOrder(NodeAddress Address) : IWireMessage;

internal sealed record UnlinkOrder(string Name) : IWireMessage;

/// <summary>Unlinks a data centre without a sync, and tells it so if it returns.</summary>
internal sealed record GiveUpOrder(string Name) : IWireMessage;

/// <summary>Makes the recovery points of a link wait for new proofs in both directions.</summary>
/// <param name="Peer">Empty: the recovery points of this data centre in all others.</param>
internal sealed record ProofOrder(string Peer) : IWireMessage;

/// <summary>Lets a data centre that was started from copies send its records.</summary>
internal sealed record MergeOrder : IWireMessage;

/// <summary>A comparer's request for a report, whose hints count only while no primary has them.</summary>
/// <param name="AgeMs">Since the proof began.</param>
/// <param name="Excused">The stopped member that the proof leaves out. A member that disagrees refuses.</param>
internal sealed record ProofQuery(long AgeMs, NodeId? Excused) : IWireMessage
{
    public const int MaxAgeMs = 1 << 29;

    /// <summary>Unless 0, another <c>Placement.SettledId</c> and stray copies count as hints.</summary>
    public uint Layout { get; init; }
}

internal sealed record SiteReportRequest : IWireMessage;

/// <summary>A report with the state and with the site's marks.</summary>
internal sealed record SiteReport(LinkReport Report) : IWireMessage;

/// <summary>A member's request for a report with the pending proofs.</summary>
internal sealed record ProofsRequest : IWireMessage;

/// <summary>A report with <see cref="LinkProgress.ProvenAt"/> and <see cref="LinkProgress.Gathered"/>.</summary>
internal sealed record ProofsReport(LinkReport Report) : IWireMessage;

internal sealed record LinkReportRequest(bool WantsState) : IWireMessage;

/// <param name="Now">The node's monotonic clock.</param>
/// <param name="HasHints">The node holds hints, or cannot tell.</param>
/// <param name="State">Empty unless it was asked for.</param>
internal sealed record LinkReport(
    NodeId Node, TimeSpan Now, bool HasHints, LinkState State, ImmutableArray<LinkProgress> Links)
    : IWireMessage
{
    /// <summary>Empty outside a <see cref="SiteReport"/>.</summary>
    public SiteState Site { get; init; } = SiteState.Empty;
}

/// <summary>Waits until a write is in one or all other data centres of its bucket.</summary>
/// <param name="Context">Sealed, as the write returned it.</param>
internal sealed record RemoteWait(StorageKey Key, ReadOnlyMemory<byte> Context, bool NeedsAll, int TimeoutMs) : IWireMessage;

internal sealed record RemoteWaited(ImmutableArray<string> Reached, ImmutableArray<string> Missing) : IWireMessage;
