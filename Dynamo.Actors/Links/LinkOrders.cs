using Akka.Actor;
using Dynamo.Core.Access;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Actors.Links;

/// <summary>Carries out an operator's changes of the links, by the rules of <see cref="Linking"/>.</summary>
internal sealed class LinkOrders(LinkNode node, IReadOnlyDictionary<string, Link> links)
{
    public Task RunAsync(IWireMessage order) => order switch
    {
        LinkOrder link => LinkAsync(link.Address),
        UnlinkOrder unlink => UnlinkAsync(unlink.Name, isGivenUp: false),
        GiveUpOrder lost => UnlinkAsync(lost.Name, isGivenUp: true),
        MergeOrder => node.AdoptAsync(
            SiteSerial.Merge(node.View.State, node.Name, node.Clock.NowMs).With(Copies.Merge(node.View.State.Site))),
        PatchBucket patch => PatchAsync(patch),
        _ => throw new ArgumentException($"{order} is no order", nameof(order)),
    };

    /// <param name="needsAll">False: nodes that are down are left out, since other replicas have their buckets.</param>
    public async Task<ClusterProfile> ProfileAsync(bool needsAll)
    {
        var inUse = new SortedSet<string>(StringComparer.Ordinal);
        var excused = CleanStops.Excused(node.Owners);
        foreach (var member in node.Members.Where(member => (needsAll && member != excused) || node.View.IsHealthy(member)))
        {
            if (!node.View.IsHealthy(member)) throw Silent(member);
            var upkeep = node.ActorOf(member, NodePaths.Upkeep);
            for (var after = ""; after is not null;)
            {
                var page =
                    await LinkNode.OrDefaultAsync(node.AskAsync<BucketSizesPage>(upkeep, new BucketSizesRequest(after)))
                    ?? throw Silent(member);
                inUse.UnionWith(page.Buckets.Select(size => size.Bucket));
                after = page.Buckets is [.., var last] ? last.Bucket : null;
            }
        }
        return new(node.Name, node.Agreed.Add(GrantSlips.DefaultOf(node.View.State.Entries)), node.View.State, [.. inUse]);

        LinkException Silent(NodeId member) => new($"node {member} of {node.Name} does not respond");
    }

    /// <summary>Warns of each linked site that treats clients without a grant otherwise than this one.</summary>
    public async Task<IWireMessage> CompareDefaultAccessAsync()
    {
        var own = node.View.State.Entries;
        var peers = await Task.WhenAll(links.Values.Select(link =>
            LinkNode.OrDefaultAsync(link.Channel.AskAsync<LinkProfile>(new LinkProbe()))));
        var warnings = peers.OfType<LinkProfile>().Select(peer =>
            GrantSlips.OfDefaults(node.Name, own, peer.Cluster.Name, peer.Cluster.Settings));
        return new Enforcement(GrantEntries.HashOf(own), [.. warnings.OfType<string>()]);
    }

    // The host has its own entry first. If the response to the invitation is lost, the newcomer's heartbeats finish the link.
    private async Task LinkAsync(NodeAddress address)
    {
        var newcomer = (await AskAsync<LinkProfile>("", new LinkProbe())).Cluster;
        if (Linking.IsReunion(node.Links, node.Name, newcomer))
        {
            var theirs = Linking.WithOwnContacts(newcomer.State, newcomer.Name);
            await node.AdoptAsync(Linking.Heard(node.View.State, node.Name, newcomer.Name, theirs));
            return;
        }
        var (offered, linked) =
            Linking.Link(await ProfileAsync(needsAll: false), newcomer, node.Settings.Bucket, node.Clock.NowMs);
        await node.AdoptAsync(offered);
        await AskAsync<LinkWelcome>(newcomer.Name, new LinkHello(linked, IsInvitation: true));
        await node.AdoptAsync(node.View.State.With(linked));

        async Task<T> AskAsync<T>(string name, IWireMessage message)
        {
            var ask = node.AskAsync<LinkResponse>(
                NodePaths.LinksAt(node.System, address), node.RequestTo(name, message), node.Settings.Links.Timeout);
            if (await ask.OrNullOnTimeout() is { } response) return LinkNode.Expect<T>(PackedMessage.Unpack(response.Body));
            if (message is LinkHello) throw LinkException.InDoubt($"{name} did not confirm the link");
            throw new LinkException($"no node responds to node {node.View.Self} at {address}: "
                + "check the address that it advertises, firewalls and TLS");
        }
    }

    public async Task<IWireMessage> ConfirmAsync(ConfirmOrders request)
    {
        if (request.Site == node.Name) return new OrdersConfirmed(await SavedOrders.ConfirmHereAsync(node, request.NeedsAll));
        var link = links.GetValueOrDefault(request.Site) ?? throw new LinkException($"the link to {request.Site} has changed");
        return new OrdersConfirmed(await SavedOrders.ConfirmAtPeerAsync(link.Channel, request.NeedsAll));
    }

    /// <summary>Makes recovery points wait for proofs that start after this call.</summary>
    public async Task DemandProofAsync(string peer)
    {
        // Only the journals of ring members count towards a recovery point.
        if (links.Count > 0 && !node.Members.Contains(node.View.Self))
        {
            if (node.Members.Where(node.View.IsHealthy).ToArray() is not [var member, ..])
                throw new LinkException($"node {node.View.Self} has not joined, and reaches no member of {node.Name}");
            await node.AskAsync<LinkReport>(node.LinksOf(member), new ProofOrder(peer));
            return;
        }
        foreach (var link in links.Values.Where(link => peer == "" || link.Peer == peer)) link.Shipper.Cursor.Disown(node.Now);
        if (peer == "") return;
        await (links.GetValueOrDefault(peer) ?? throw new LinkException($"the link to {peer} has changed"))
            .Heartbeat.DemandProofAsync();
    }

    // A site that retires tells its peers first: it has no links afterwards, and may be shut down at once.
    private async Task UnlinkAsync(string name, bool isGivenUp)
    {
        var unlinked = Linking.Unlink(node.Links, node.Name, name, isGivenUp);
        if (name == node.Name && links.Count > 0)
        {
            var welcomes = await Task.WhenAll(
                links.Values.Select(link =>
                    LinkNode.OrDefaultAsync(link.Channel.BeatAsync<LinkWelcome>(new LinkHello(unlinked)))));
            if (!isGivenUp && welcomes.All(welcome => welcome is null))
                throw LinkException.InDoubt("no linked data centre responds");
        }
        await node.AdoptAsync(unlinked);
    }

    // A site that the patch leaves out must have no keys of the bucket. The gossiper validates the other parts.
    private async Task PatchAsync(PatchBucket order)
    {
        var bucket = order.Patch.Bucket;
        var changed = order.Patch.Sites is { } sites ? Linking.Scope(node.View.State, node.Name, bucket, sites) : node.Links;
        foreach (var link in links.Values.ToArray())
        {
            if (!node.Links.Holds(link.Peer, bucket) || changed.Holds(link.Peer, bucket)) continue;
            Linking.DemandHeld((await link.Channel.AskAsync<LinkProfile>(new LinkProbe())).Cluster, changed);
        }
        await node.AskAsync<BucketSet>(node.Gossiper, order);
    }
}
