using System.Collections.Immutable;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;

namespace Dynamo.Protocol;

// Requests of administrators, clients and members to a link actor of their own data centre. Any may get AdminRefused.

/// <summary>Links the cluster that has a node at the address. Like all orders, answered by a report with the state.</summary>
internal sealed record LinkOrder(NodeAddress Address) : IWireMessage;

internal sealed record UnlinkOrder(string Name) : IWireMessage;

/// <param name="Names">The data centres of the bucket; empty: all.</param>
internal sealed record ScopeOrder(string Bucket, ImmutableArray<string> Names) : IWireMessage;

internal sealed record LinkReportRequest(bool WantsState) : IWireMessage;

/// <param name="Now">The node's monotonic clock.</param>
/// <param name="HasHints">The node holds hints, or cannot tell.</param>
/// <param name="State">Empty unless it was asked for.</param>
internal sealed record LinkReport(
    NodeId Node, TimeSpan Now, bool HasHints, LinkState State, ImmutableArray<LinkProgress> Links)
    : IWireMessage;

/// <summary>Waits until a write is in one or all other data centres of its bucket.</summary>
/// <param name="Context">Sealed, as the write returned it.</param>
internal sealed record RemoteWait(StorageKey Key, ReadOnlyMemory<byte> Context, bool NeedsAll, int TimeoutMs) : IWireMessage;

internal sealed record RemoteWaited(ImmutableArray<string> Reached, ImmutableArray<string> Missing) : IWireMessage;
