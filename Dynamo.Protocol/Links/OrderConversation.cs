using Dynamo.Core.Membership;

namespace Dynamo.Protocol;

/// <summary>Asks a member for a <see cref="LinkReport"/> with the links in its store.</summary>
internal sealed record SavedLinksRequest : IWireMessage;

/// <summary>
/// Asks for the links that a site has saved, and is refused unless enough of its members have saved the same orders. An
/// administrator sends it, and its contact relays it across a link.
/// </summary>
/// <param name="NeedsAll">False: <see cref="Core.Links.OrderRules.Quorum"/> suffices.</param>
internal sealed record ConfirmOrders(string Site, bool NeedsAll) : IWireMessage;

internal sealed record OrdersConfirmed(LinkState Links) : IWireMessage;
