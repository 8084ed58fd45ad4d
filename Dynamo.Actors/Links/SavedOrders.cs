using Dynamo.Core.Commands;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Wire;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>Finds out whether enough members of a site have saved its operators' orders, by <see cref="SavedChange"/>.</summary>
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
        var reports = await node.ReportsAsync(members, new SavedLinksRequest());
        var links = reports.Aggregate(node.Links, (all, report) => all.Merge(report.Of.State));
        var change = SavedChange.OfLinks(links, members.Length, node.Settings.Bucket.Quorum.W, needsAll);
        var saved = reports.ToDictionary(report => report.Of.Node, report => ClusterState.Empty with { Links = report.Of.State });
        if (change.IsDone(members.Where(saved.ContainsKey).Select(member => saved[member]))) return links;
        var unaware = Array.FindAll(members, member => !saved.TryGetValue(member, out var state) || !change.IsIn(state));
        node.GossipWith(unaware);
        throw new LinkException($"{change.Needed} nodes of {node.Name} must save the latest change of its links, and these have not: "
            + string.Join(", ", unaware.Take(MaxNamed)));
    }

    /// <exception cref="LinkException">The peer does not respond, or too few of its members have saved their orders.</exception>
    public static async Task<LinkState> ConfirmAtPeerAsync(LinkChannel channel, bool needsAll) =>
        (await channel.AskAsync<OrdersConfirmed>(new ConfirmOrders(channel.Peer, needsAll))).Links;
}
