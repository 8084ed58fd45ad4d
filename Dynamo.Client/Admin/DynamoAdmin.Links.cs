using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Protocol;

namespace Dynamo.Client.Admin;

public sealed partial class DynamoAdmin
{
    private static readonly TimeSpan LinkPollInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan LinkPollTimeout = TimeSpan.FromSeconds(3);

    /// <summary>Gets the links and recovery points of a node's data centre.</summary>
    /// <inheritdoc cref="StatusAsync"/>
    public async Task<DatacenterInfo> DatacenterAsync(
        NodeAddress node, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var directory = await _nodes.DirectoryAsync(node, timeout, cancellation).ConfigureAwait(false);
        if (!directory.State.IsFounded) return new DatacenterInfo(directory.ClusterName, [], default);
        var own = await ReportAsync(node, timeout).ConfigureAwait(false);
        var others = await NodeQuestions.AskReachableAsync(
            directory, member => member.Id != directory.Node && !own.Item1.State.IsEmpty,
            member => ReportAsync(member.Address, timeout < LinkPollTimeout ? timeout : LinkPollTimeout)).ConfigureAwait(false);
        return new DatacenterInfo(directory.ClusterName, [.. others.Received.Append(own).Select(r => r.ToValueTuple())], _nodes.Now);

        async Task<Tuple<LinkReport, ClockShift>> ReportAsync(NodeAddress member, TimeSpan limit)
        {
            var sentAt = _nodes.Now;
            var report = await _nodes.LinkReportAsync(member, limit, cancellation)
                .ConfigureAwait(false);
            return new(report, ClockShift.Of(sentAt, report.Now, _nodes.Now));
        }
    }

    /// <summary>Links another cluster to this one and to its linked ones. Seeding goes on in the background.</summary>
    /// <remarks>If the two are linked already, the contact only learns the other's current addresses.</remarks>
    /// <param name="contact">A node of the data centre that has data or links.</param>
    /// <param name="newcomer">A node of the other cluster. Only the contact needs to reach it.</param>
    /// <param name="timeout">Allow for dynamo.links.timeout, to learn why a link fails.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <returns>The name of the other cluster.</returns>
    /// <exception cref="DynamoException">
    /// The contact did not answer, the clusters do not match, or a member of one of them has not saved the link.
    /// </exception>
    public async Task<string> LinkAsync(
        NodeAddress contact, NodeAddress newcomer, TimeSpan timeout, CancellationToken cancellation = default)
    {
        var before = await _nodes.SiteAsync(contact, timeout, cancellation).ConfigureAwait(false);
        var (self, links, confirmation) =
            await OrderAsync(contact, new LinkOrder(newcomer), timeout, cancellation).ConfigureAwait(false);
        var name = links.PeersOf(self).MaxBy(peer =>
            (links.Datacenters[peer].Contacts.Items.Contains(newcomer), links.Datacenters[peer].Id))
            ?? throw new DynamoBadRequestException($"the data centre at {newcomer} has unlinked {self}");
        foreach (var site in new[] { self, name })
        {
            await confirmation.DemandAsync(
                new(site, NeedsAll: false), $"{name} is linked at {contact}, but a lost disk could undo that")
                .ConfigureAwait(false);
        }
        foreach (var site in OrderRules.MustAllSaveLink(before.Links, links, self, name))
            await confirmation.DemandAllAsync(site, $"{name} is linked").ConfigureAwait(false);
        return name;
    }

    /// <returns>A warning for each linked site that treats clients without a grant otherwise than the contact's.</returns>
    internal async Task<IReadOnlyList<string>> CompareDefaultAccessAsync(NodeAddress contact, TimeSpan timeout, CancellationToken stop)
    {
        var enforcement = await _nodes.AskLinksAsync<Enforcement>(contact, new EnforcementQuery(), timeout, stop)
            .ConfigureAwait(false);
        return enforcement.Warnings;
    }

    /// <summary>
    /// Waits until each of two data centres has all records that the other held at the call, and serves reads. Both compare
    /// their hash trees for that.
    /// </summary>
    /// <param name="contact">A node of one data centre.</param>
    /// <param name="datacenter">The name of the other.</param>
    /// <param name="limit">How long to wait.</param>
    /// <param name="progress">Gets the link's state a few times a second.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoBadRequestException">There is no such link, or one of the two was started from copies.</exception>
    /// <exception cref="DynamoUnavailableException">The limit has passed, or the contact did not answer.</exception>
    public async Task<LinkInfo> SyncAsync(
        NodeAddress contact, string datacenter, TimeSpan limit, Action<LinkInfo>? progress = null,
        CancellationToken cancellation = default)
    {
        var (start, since) = (_nodes.Now, default(TimeSpan?));
        for (; ; await _nodes.Pause(LinkPollInterval, cancellation).ConfigureAwait(false))
        {
            var here = await DatacenterAsync(contact, 5 * LinkPollTimeout, cancellation).ConfigureAwait(false);
            var link = LinkTo(here, datacenter);
            if (here.IsHeld || link.IsHeld)
                throw new DynamoBadRequestException(SiteCompleteness.WhyHeld(here.IsHeld ? here.Name : datacenter));
            var (isSent, isReceived) = (here.At - link.Lag >= since, here.At - link.ReceivedLag >= since);
            if (isSent && isReceived && link.Phase != LinkPhase.Seeding && !link.IsSeeding && here.SeedingBuckets.Count == 0)
                return link;
            progress?.Invoke(link);
            if (since is null && link.Failure is null
                && await TryDemandProofAsync(contact, datacenter, cancellation).ConfigureAwait(false))
                since = _nodes.Now;
            if (_nodes.Now - start < limit) continue;
            var (behind, ahead) = isSent ? (here.Name, datacenter) : (datacenter, here.Name);
            throw new DynamoUnavailableException($"{behind} may still lack writes of {ahead} after {limit.TotalSeconds:0.#} s: "
                + (link.Failure ?? link.WaitsFor ?? WhySeeding(here, link) ?? $"see 'dynamo admin status' in {ahead}"));
        }
    }

    // A seeding may wait for a third site, which sends nothing while it is held.
    private static string? WhySeeding(DatacenterInfo here, LinkInfo link)
    {
        var seeding = here.Site.WhySeeding ?? (link.Phase == LinkPhase.Seeding ? $"{link.Name} is still being seeded" : null);
        var held = here.Links.FirstOrDefault(other => other.IsHeld);
        return seeding is null || held is null ? seeding : $"{seeding}; {SiteCompleteness.WhyHeld(held.Name)}";
    }

    /// <summary>
    /// Lets a data centre that was started from copies send its records. Keys that the others have deleted since the copies
    /// were made may come back everywhere. Does nothing in any other data centre.
    /// </summary>
    /// <exception cref="DynamoException">The contact did not answer.</exception>
    public Task MergeCopiesAsync(NodeAddress contact, TimeSpan timeout, CancellationToken cancellation = default) =>
        OrderAsync(contact, new MergeOrder(), timeout, cancellation);

    /// <summary>
    /// Waits as <see cref="SyncAsync"/> does, then unlinks the named data centre from all. Both keep their data. A data
    /// centre that names itself syncs with each of the others, and they stay linked.
    /// </summary>
    /// <inheritdoc cref="SyncAsync"/>
    public async Task UnlinkAsync(
        NodeAddress contact, string datacenter, TimeSpan limit, Action<LinkInfo>? progress = null,
        CancellationToken cancellation = default)
    {
        var here = await DatacenterAsync(contact, 5 * LinkPollTimeout, cancellation).ConfigureAwait(false);
        await Task.WhenAll((datacenter == here.Name ? here.Links.Select(link => link.Name) : [datacenter])
            .Select(peer => SyncAsync(contact, peer, limit, progress, cancellation))).ConfigureAwait(false);
        await UnlinkDurablyAsync(contact, datacenter, isForced: false, 5 * LinkPollTimeout, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Gives up a data centre, and its writes that have not arrived. It can be linked again only when empty.
    /// </summary>
    /// <exception cref="DynamoException">
    /// The contact did not answer, there is no such link, or too few nodes have saved the order.
    /// </exception>
    public Task ForceUnlinkAsync(NodeAddress contact, string datacenter, TimeSpan timeout, CancellationToken cancellation = default) =>
        UnlinkDurablyAsync(contact, datacenter, isForced: true, timeout, cancellation);

    /// <summary>
    /// Keeps a bucket in the named data centres, or in all if none is named. The others refuse its requests.
    /// </summary>
    /// <exception cref="DynamoException">
    /// The contact did not answer, or a data centre that is left out has its keys, or a member that has not saved the list.
    /// </exception>
    public Task SetBucketDatacentersAsync(
        NodeAddress contact, string bucket, IReadOnlyList<string> datacenters, TimeSpan timeout,
        CancellationToken cancellation = default) =>
        PatchBucketAsync(contact, new(bucket) { Sites = [.. datacenters] }, timeout, cancellation: cancellation);

    /// <exception cref="DynamoBadRequestException">There is no such link.</exception>
    internal static LinkInfo LinkTo(DatacenterInfo here, string datacenter) =>
        here.Links.FirstOrDefault(link => link.Name == datacenter)
        ?? throw new DynamoBadRequestException($"{here.Name} has no link to a data centre called {datacenter}");

    /// <summary>Makes recovery points wait for new proofs.</summary>
    /// <remarks>With a peer, both points of that link wait. With an empty name, this site's points in all others.</remarks>
    /// <returns>False: the order may not have arrived.</returns>
    internal async Task<bool> TryDemandProofAsync(NodeAddress contact, string peer, CancellationToken stop)
    {
        try
        {
            await OrderAsync(contact, new ProofOrder(peer), 2 * LinkPollTimeout, stop).ConfigureAwait(false);
            return true;
        }
        catch (DynamoException)
        {
            return false;
        }
    }

    private async Task UnlinkDurablyAsync(NodeAddress contact, string site, bool isForced, TimeSpan timeout, CancellationToken stop)
    {
        var (self, _, confirmation) = await OrderAsync(
            contact, isForced ? new GiveUpOrder(site) : new UnlinkOrder(site), timeout, stop)
            .ConfigureAwait(false);
        await confirmation.DemandAsync(new(self, NeedsAll: false), $"{site} is unlinked at {contact}, but a lost disk could undo that")
            .ConfigureAwait(false);
    }

    private async Task<(string Name, LinkState Links, OrderConfirmation Confirmation)> OrderAsync(
        NodeAddress contact, IWireMessage order, TimeSpan timeout, CancellationToken stop)
    {
        var directory = await _nodes.FormedDirectoryAsync(contact, timeout, stop).ConfigureAwait(false);
        var report = await _nodes.AskLinksAsync(contact, order, timeout, stop).ConfigureAwait(false);
        return (directory.ClusterName, report.State, new(_nodes, contact, report.State, timeout, stop));
    }
}
