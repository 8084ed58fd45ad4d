using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>Finds out whether enough members of a site have saved its operators' orders, by <see cref="OrderRules"/>.</summary>
internal static class SavedOrders
{
    private const int MaxNamed = 10;

    /// <summary>The links in this node's store, which may lag behind its view.</summary>
    public static LinkState Read(LinkNode node)
    {
        if (node.Engine.GetMeta(SectionCodec.LinksName) is not { } saved) return LinkState.Empty;
        var from = new ByteReader(saved);
        return LinkStateCodec.Read(ref from);
    }

    /// <returns>The merged links of this site's members.</returns>
    /// <exception cref="LinkException">Too few members have saved their orders.</exception>
    public static async Task<LinkState> ConfirmHereAsync(LinkNode node, bool needsAll)
    {
        var members = node.Members;
        var reports = await node.ReportsAsync(
            members, node.View.Level < FeatureLevel.V080 ? new LinkReportRequest(true) : new SavedLinksRequest());
        var links = reports.Aggregate(node.Links, (all, report) => all.Merge(report.Of.State));
        var unaware = members.Except(reports.Where(r => r.Of.State.HasOrdersOf(links)).Select(r => r.Of.Node)).ToArray();
        var needed = needsAll ? members.Length : OrderRules.Quorum(members.Length, node.Settings.Bucket.Quorum.W);
        if (members.Length - unaware.Length >= needed) return links;
        node.GossipWith(unaware);
        throw new LinkException($"{needed} nodes of {node.Name} must save the latest change of its links, and these have not: "
            + string.Join(", ", unaware.Take(MaxNamed)));
    }

    /// <returns>Null: the peer runs a release before 0.8.0, and cannot tell.</returns>
    /// <exception cref="LinkException">The peer does not respond, or too few of its members have saved their orders.</exception>
    public static async Task<LinkState?> ConfirmAtPeerAsync(LinkChannel channel, bool needsAll) =>
        await channel.AskAsync<IWireMessage>(new ConfirmOrders(channel.Peer, needsAll)) is var response
        && response is AdminRefused { Reason: PackedMessage.Unknown } ? null : LinkNode.Expect<OrdersConfirmed>(response).Links;
}
