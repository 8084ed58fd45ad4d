using System.Collections.Immutable;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Versioning;

namespace Dynamo.Protocol;

// Only LinkRequest and LinkResponse cross between data centres. Each wraps one compressed message of this file.

/// <param name="To">Empty for a probe, whose sender does not know the name yet.</param>
/// <param name="Seal">Shows that the sender has the same secret.</param>
/// <param name="LinksHash">Of the sender's link state.</param>
internal sealed record LinkRequest(string From, string To, ulong Seal, ulong LinksHash,
    ReadOnlyMemory<byte> Body) : IWireMessage;

internal sealed record LinkResponse(ReadOnlyMemory<byte> Body) : IWireMessage;

/// <summary>Answered by <see cref="LinkProfile"/>.</summary>
internal sealed record LinkProbe : IWireMessage;

internal sealed record LinkProfile(ClusterProfile Cluster) : IWireMessage;

/// <summary>A heartbeat; answered by <see cref="LinkWelcome"/>.</summary>
/// <param name="Links">Empty if the peer had the same state last time.</param>
/// <param name="IsInvitation">The receiver has never been linked, and is to take the state.</param>
internal record LinkHello(LinkState Links, bool IsInvitation = false) : IWireMessage;

/// <param name="Links">Empty if the sender has the same state.</param>
/// <param name="Now">The responder's monotonic clock.</param>
/// <param name="Sent">The recovery point of the responder's data centre in the sender's.</param>
internal record LinkWelcome(LinkState Links, TimeSpan Now, long WallMs, RecoveryPoint? Sent) : IWireMessage;

/// <summary>The heartbeat; answered by <see cref="LineageWelcome"/>.</summary>
/// <param name="Lineages">The marks of kind <see cref="MarkKind.Lineage"/>; empty if the links are.</param>
internal sealed record LineageHello(LinkState Links, SiteState Lineages) : LinkHello(Links);

/// <inheritdoc cref="LineageHello" path="/param"/>
internal sealed record LineageWelcome(LinkState Links, TimeSpan Now, long WallMs, RecoveryPoint? Sent, SiteState Lineages)
    : LinkWelcome(Links, Now, WallMs, Sent);

/// <summary>Exchanges facts with a site; answered by <see cref="SiteAnswer"/>.</summary>
/// <param name="DemandsProof">The receiver's recovery point in the sender's site is to wait for a new proof.</param>
internal sealed record SiteQuery(SiteFacts Facts, bool DemandsProof) : IWireMessage;

internal sealed record SiteAnswer(SiteFacts Facts) : IWireMessage;

/// <summary>
/// Shows a <see cref="SiteSerial"/>. The one result says whether the receiver accepts the sender's store.
/// </summary>
/// <param name="Pair">See <see cref="LinkState.PairOf"/>.</param>
internal sealed record SerialQuery(ulong Pair, long Number, long Floor) : IWireMessage;

/// <summary>
/// Asks whether the receiver has the same <see cref="SharedRegisters"/>.
/// </summary>
internal sealed record RegistersQuery(ulong Hash) : IWireMessage;

/// <summary>Follows a <see cref="RegistersQuery"/> that found a difference. Answered by empty results.</summary>
internal sealed record RegistersOffer(ImmutableArray<NamedRegister> Registers) : IWireMessage;

internal enum SetsPurpose : byte
{
    /// <summary>Merge each set through a write quorum.</summary>
    Store,

    /// <summary>Say whether the comparing store has each set, which comes without its values.</summary>
    Offer,

    /// <summary>Wait briefly until a write quorum has seen each clock.</summary>
    Await,

    /// <summary>Say whether all members agree that each tombstone may go.</summary>
    Witness,
    Reap,
}

/// <summary>Answered by <see cref="LinkResults"/>.</summary>
/// <param name="Store">For an offer: see <see cref="LinkHashes"/>.</param>
internal sealed record LinkSets(SetsPurpose Purpose, ImmutableArray<KeySet> Items, StoreId Store = default) : IWireMessage;

/// <summary>Yes or no for each item, in order.</summary>
internal sealed record LinkResults(ImmutableArray<bool> Items) : IWireMessage;

/// <summary>Asks for hashes of the buckets that the receiver shares with a data centre.</summary>
internal sealed record LinkTree(string Peer, TreeNodes Nodes) : IWireMessage;

/// <param name="Store">All steps of one partition's comparison must meet this store.</param>
internal sealed record LinkHashes(StoreId Store, ImmutableArray<ulong> Hashes) : IWireMessage;

/// <summary>Ends a proof: the compared store brings a write quorum up to date. Answered by empty results.</summary>
internal sealed record LinkSettle(int Partition, StoreId Store) : IWireMessage;
