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
        if (directory.State.Level < FeatureLevel.V060) return new DatacenterInfo(directory.ClusterName, [], default);
        var others = directory.State.Present.Where(m => m.Id != directory.Node && !directory.Unreachable.Contains(m.Id));
        var own = await ReportAsync(node, timeout).ConfigureAwait(false);
        var reports = own.Item1.State.IsEmpty ? [] : await Task.WhenAll(others.Select(member => NodeQuestions.MaybeAsync(
            () => ReportAsync(member.Address, timeout < LinkPollTimeout ? timeout : LinkPollTimeout)))).ConfigureAwait(false);
        return new DatacenterInfo(
            directory.ClusterName, [.. reports.Append(own).Where(r => r is not null).Select(r => r!.ToValueTuple())],
            _nodes.Now);

        async Task<Tuple<LinkReport, ClockShift>> ReportAsync(NodeAddress member, TimeSpan limit)
        {
            var sentAt = _nodes.Now;
            var report = await _nodes.AskLinksAsync(member, new LinkReportRequest(true), limit, cancellation)
                .ConfigureAwait(false);
            return new(report, ClockShift.Of(sentAt, report.Now, _nodes.Now));
        }
    }

    /// <summary>Links another cluster to this one and to its linked ones. Seeding goes on in the background.</summary>
    /// <param name="contact">A node of the data centre that has data or links.</param>
    /// <param name="newcomer">A node of the other cluster. Only the contact needs to reach it.</param>
    /// <param name="timeout">Allow for dynamo.links.timeout, to learn why a link fails.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <returns>The name of the other cluster.</returns>
    /// <exception cref="DynamoException">The contact did not answer, or the clusters do not match.</exception>
    public async Task<string> LinkAsync(
        NodeAddress contact, NodeAddress newcomer, TimeSpan timeout, CancellationToken cancellation = default) =>
        (await OrderAsync(contact, new LinkOrder(newcomer), timeout, cancellation).ConfigureAwait(false))
            .State.Datacenters.MaxBy(entry => entry.Value.Id).Key;

    /// <summary>
    /// Waits until two data centres both have all writes that either has acknowledged so far, and serve reads.
    /// </summary>
    /// <param name="contact">A node of one data centre.</param>
    /// <param name="datacenter">The name of the other.</param>
    /// <param name="limit">How long to wait.</param>
    /// <param name="progress">Gets the link's state a few times a second.</param>
    /// <param name="cancellation">Cancels the wait.</param>
    /// <exception cref="DynamoBadRequestException">There is no such link.</exception>
    /// <exception cref="DynamoUnavailableException">The limit has passed, or the contact did not answer.</exception>
    public async Task<LinkInfo> SyncAsync(
        NodeAddress contact, string datacenter, TimeSpan limit, Action<LinkInfo>? progress = null,
        CancellationToken cancellation = default)
    {
        for (var start = _nodes.Now; ; await _nodes.Pause(LinkPollInterval, cancellation).ConfigureAwait(false))
        {
            var waited = _nodes.Now - start;
            var here = await DatacenterAsync(contact, 5 * LinkPollTimeout, cancellation).ConfigureAwait(false);
            var link = here.Links.FirstOrDefault(link => link.Name == datacenter)
                ?? throw new DynamoBadRequestException($"{here.Name} has no link to a data centre called {datacenter}");
            if (link.Lag <= waited && link.ReceivedLag <= waited && !link.IsSeeding && !here.IsSeeding) return link;
            progress?.Invoke(link);
            if (waited < limit) continue;
            var (behind, ahead) = link.Lag <= waited ? (here.Name, datacenter) : (datacenter, here.Name);
            throw new DynamoUnavailableException($"{behind} may still lack writes of {ahead} after {limit.TotalSeconds:0.#} s: "
                + (link.Failure ?? $"see 'dynamo admin status' in {ahead}"));
        }
    }

    /// <summary>
    /// Waits as <see cref="SyncAsync"/> does, then unlinks the other data centre from all. Both keep their data.
    /// </summary>
    /// <inheritdoc cref="SyncAsync"/>
    public async Task UnlinkAsync(
        NodeAddress contact, string datacenter, TimeSpan limit, Action<LinkInfo>? progress = null,
        CancellationToken cancellation = default)
    {
        await SyncAsync(contact, datacenter, limit, progress, cancellation).ConfigureAwait(false);
        await ForceUnlinkAsync(contact, datacenter, 5 * LinkPollTimeout, cancellation).ConfigureAwait(false);
    }

    /// <summary>
    /// Gives up a data centre, and its writes that have not arrived. It can be linked again only when empty.
    /// </summary>
    /// <exception cref="DynamoException">The contact did not answer, or there is no such link.</exception>
    public Task ForceUnlinkAsync(NodeAddress contact, string datacenter, TimeSpan timeout, CancellationToken cancellation = default) =>
        OrderAsync(contact, new UnlinkOrder(datacenter), timeout, cancellation);

    /// <summary>
    /// Keeps a bucket in the named data centres, or in all if none is named. The others refuse its requests.
    /// </summary>
    /// <exception cref="DynamoException">
    /// The contact did not answer, or a data centre that is left out has its keys.
    /// </exception>
    public Task SetBucketDatacentersAsync(
        NodeAddress contact, string bucket, IReadOnlyList<string> datacenters, TimeSpan timeout,
        CancellationToken cancellation = default) =>
        OrderAsync(contact, new ScopeOrder(bucket, [.. datacenters]), timeout, cancellation);

    private async Task<LinkReport> OrderAsync(
        NodeAddress contact, IWireMessage order, TimeSpan timeout, CancellationToken stop)
    {
        var directory = await _nodes.RingDirectoryAsync(contact, timeout, stop).ConfigureAwait(false);
        if (Linking.WhyTooOld(directory.ClusterName, directory.State) is { } reason)
            throw new DynamoBadRequestException(reason);
        return await _nodes.AskLinksAsync(contact, order, timeout, stop).ConfigureAwait(false);
    }
}
