using Akka.Actor;
using Dynamo.Client.Startup;
using Dynamo.Client.Timing;
using Dynamo.Core.Identity;
using Dynamo.Core.Links;
using Dynamo.Core.Membership;
using Dynamo.Core.Replicas;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Wire = Dynamo.Protocol;

namespace Dynamo.Client.Admin;

/// <summary>
/// An administrator's questions to single nodes. A node that does not answer in time is a <see cref="DynamoUnavailableException"/>, one that refuses a
/// <see cref="DynamoBadRequestException"/>.
/// </summary>
internal sealed class NodeQuestions(ActorSystem system)
{
    private static readonly TimeSpan DownGrace = TimeSpan.FromMilliseconds(300);

    public ClientClock Clock { get; } = new(system);

    public TimeSpan Now => Clock.Now;

    /// <summary>Asks the node's root actor.</summary>
    public Task<T> AskRootAsync<T>(NodeAddress node, IWireMessage request, TimeSpan timeout, CancellationToken cancellation) =>
        AskAsync<T>(NodePaths.Of(system, node), node, request, timeout, cancellation);

    /// <summary>Asks one of the node's actors, which <see cref="NodePaths"/> names.</summary>
    public Task<T> AskAsync<T>(NodeId node, NodeAddress address, string actor, IWireMessage request, TimeSpan timeout, CancellationToken cancellation) =>
        AskAsync<T>(NodePaths.Of(system, node, address, actor), address, request, timeout, cancellation);

    /// <inheritdoc cref="AskAsync{T}(NodeId, NodeAddress, string, IWireMessage, TimeSpan, CancellationToken)"/>
    public Task<T> AskAsync<T>(Member node, string actor, IWireMessage request, TimeSpan timeout, CancellationToken cancellation) =>
        AskAsync<T>(node.Id, node.Address, actor, request, timeout, cancellation);

    public Task<T> AskGossiperAsync<T>(NodeAddress node, IWireMessage request, TimeSpan timeout, CancellationToken cancellation) =>
        AskAsync<T>(NodePaths.GossiperAt(system, node), node, request, timeout, cancellation);

    public Task<LinkReport> AskLinksAsync(NodeAddress node, IWireMessage request, TimeSpan timeout, CancellationToken stop) =>
        AskLinksAsync<LinkReport>(node, request, timeout, stop);

    public Task<T> AskLinksAsync<T>(NodeAddress node, IWireMessage request, TimeSpan timeout, CancellationToken stop) =>
        AskAsync<T>(NodePaths.LinksAt(system, node), node, request, timeout, stop);

    public Task<ClusterDirectory> DirectoryAsync(NodeAddress node, TimeSpan timeout, CancellationToken cancellation) =>
        AskGossiperAsync<ClusterDirectory>(node, DirectoryRequest.Whole, timeout, cancellation);

    /// <summary>A member's cluster state, from its response to a request for a directory.</summary>
    /// <remarks>With <paramref name="readsLinks"/>, also asks for the links if the directory lacks them.</remarks>
    public async Task<ClusterState> StateOfAsync(
        Member member, IWireMessage request, bool readsLinks, TimeSpan timeout, CancellationToken cancellation)
    {
        var its = await AskGossiperAsync<ClusterDirectory>(member.Address, request, timeout, cancellation).ConfigureAwait(false);
        if (its.Node != member.Id) throw new DynamoUnavailableException($"{its.Node} has the address of {member.Id}");
        return readsLinks ? its.State with { Links = await this.LinksAsync(its, timeout, cancellation).ConfigureAwait(false) } : its.State;
    }

    /// <summary>The node's report with its links and marks.</summary>
    public async Task<LinkReport> LinkReportAsync(NodeAddress node, TimeSpan timeout, CancellationToken stop) =>
        (await AskAsync<SiteReport>(NodePaths.LinksAt(system, node), node, new SiteReportRequest(), timeout, stop)
            .ConfigureAwait(false)).Report;

    /// <summary>The completeness of the node's data centre. No other node is asked.</summary>
    public async Task<SiteCompleteness> SiteAsync(NodeAddress node, TimeSpan timeout, CancellationToken cancellation)
    {
        var directory = await DirectoryAsync(node, timeout, cancellation).ConfigureAwait(false);
        return await SiteAsync(node, directory, timeout, cancellation).ConfigureAwait(false);
    }

    /// <summary>Why the cluster's state makes the node refuse requests; null: it does not.</summary>
    public async Task<string?> WhyUnreadyAsync(NodeAddress node, TimeSpan timeout, CancellationToken cancellation)
    {
        var directory = await DirectoryAsync(node, timeout, cancellation).ConfigureAwait(false);
        return (await SiteAsync(node, directory, timeout, cancellation).ConfigureAwait(false)).WhyUnready;
    }

    /// <summary>The directory, once the node has a cluster. A node that has just started empty knows only itself.</summary>
    public async Task<ClusterDirectory> FormedDirectoryAsync(NodeAddress node, TimeSpan timeout, CancellationToken cancellation)
    {
        for (var (left, pause) = (timeout, TimeSpan.FromMilliseconds(100)); ; left -= pause)
        {
            var directory = await DirectoryAsync(node, timeout, cancellation).ConfigureAwait(false);
            if (Completeness.IsFormed(directory.State)) return directory;
            if (left <= TimeSpan.Zero) throw NotFormed(directory);
            await Pause(pause, cancellation).ConfigureAwait(false);
        }
    }

    public static DynamoUnavailableException NotFormed(ClusterDirectory directory) => new(Joining.Refusal(directory.Node));

    public Task<Wire.NodeStatus> StatusAsync(NodeAddress node, TimeSpan timeout, CancellationToken cancellation) =>
        AskRootAsync<Wire.NodeStatus>(node, StatusRequest.Instance, timeout, cancellation);

    /// <summary>Reads from the given members, by default all present ones. Not for requests that change something.</summary>
    public Task<MemberResponses<T>> AskAllAsync<T>(
        ClusterDirectory directory, Func<MemberInfo, Task<T>> ask, CancellationToken cancellation, IEnumerable<NodeId>? members = null)
        where T : class
    {
        var began = Now;
        // A member that the contact believes down may only be cut off from it, so it gets twice the time of the others.
        return AskMembers.AllAsync(
            members ?? directory.State.Present.Select(member => member.Id), directory.Unreachable.Contains,
            node => MaybeAsync(() => ask(MemberInfo.Of(directory.State.Members[node]))),
            () => Pause(Now - began + DownGrace, cancellation));
    }

    /// <summary>Asks the present members that pass a filter. Sends nothing to those that the contact believes down.</summary>
    public static Task<MemberResponses<T>> AskReachableAsync<T>(
        ClusterDirectory directory, Func<Member, bool> filter, Func<Member, Task<T>> ask)
        where T : class => AskMembers.AllAsync(
            directory.State.Present.Where(filter).Select(member => member.Id), directory.Unreachable.Contains,
            node => MaybeAsync(() => ask(directory.State.Members[node])));

    public Task<MemberResponses<NodeStatus>> StatusesAsync(
        ClusterDirectory directory, TimeSpan timeout, CancellationToken cancellation, IEnumerable<NodeId>? members = null) =>
        AskAllAsync(directory, member => StatusOfAsync(member, timeout, cancellation), cancellation, members);

    /// <summary>The members that the contact believes down, and that do not respond to a probe either.</summary>
    public async Task<NodeId[]> DownAsync(ClusterDirectory directory, TimeSpan timeout, CancellationToken cancellation) =>
        (await StatusesAsync(directory, timeout, cancellation, directory.Unreachable.Where(directory.State.Members.ContainsKey))
            .ConfigureAwait(false)).Skipped;

    public async Task<NodeStatus> StatusOfAsync(MemberInfo member, TimeSpan timeout, CancellationToken cancellation) =>
        await StatusAsync(member.Address, timeout, cancellation).ConfigureAwait(false) is var status && status.Node == member.Id
            ? NodeStatus.Of(status) : throw new DynamoUnavailableException($"{status.Node} has the address of {member.Id}");

    /// <summary>The partitions that a node receives or hands off, in as many answers as it takes.</summary>
    public async Task<PartitionTransfer[]> TransfersAsync(MemberInfo node, string actor, TimeSpan timeout, CancellationToken cancellation)
    {
        var all = new List<PartitionTransfer>();
        while (true)
        {
            var from = all is [.., var last] ? last.Partition + 1 : 0;
            var page = await AskAsync<TransferReports>(node.Id, node.Address, actor, new TransfersRequest(from), timeout, cancellation)
                .ConfigureAwait(false);
            // An answer that goes back would have no end.
            if (page.Reports is not [var first, ..] || first.Partition < from) return [.. all];
            all.AddRange(page.Reports.Select(PartitionTransfer.Of));
        }
    }

    /// <exception cref="AskTimeoutException">The node did not respond.</exception>
    public Task<ReadAnswers> ReadAsync(Member node, IEnumerable<StorageKey> keys, TimeSpan timeout, CancellationToken stop) =>
        system.Outside(ReplicaReads.ReadAsync(NodePaths.Of(system, node.Id, node.Address, NodePaths.Replica), [.. keys], timeout, stop));

    /// <summary>Sends one of the node's actors a message that is not answered.</summary>
    public void Tell(Member node, string actor, IWireMessage message) => NodePaths.Of(system, node.Id, node.Address, actor).Tell(message);

    public Task Pause(TimeSpan time, CancellationToken cancellation) => system.Pause(time, cancellation);

    public void Introduce(NodeAddress node, NodeAddress to) => NodePaths.GossiperAt(system, node).Tell(new Introduce(to));

    /// <summary>Null: the node did not answer.</summary>
    public static async Task<T?> MaybeAsync<T>(Func<Task<T>> ask)
        where T : class
    {
        try
        {
            return await ask().ConfigureAwait(false);
        }
        catch (DynamoUnavailableException)
        {
            return null;
        }
    }

    private async Task<SiteCompleteness> SiteAsync(
        NodeAddress node, ClusterDirectory directory, TimeSpan timeout, CancellationToken cancellation)
    {
        if (!directory.State.LacksMoves) return new(directory.ClusterName, directory.State);
        var report = await LinkReportAsync(node, timeout, cancellation).ConfigureAwait(false);
        return new(directory.ClusterName, report.State, report.Site);
    }

    private async Task<T> AskAsync<T>(IActorRef actor, NodeAddress node, IWireMessage request, TimeSpan timeout, CancellationToken cancellation)
    {
        var ask = system.AskFromOutside<IWireMessage>(actor, request, timeout, cancellation);
        return await ask.OrNullOnTimeout().ConfigureAwait(false) switch
        {
            null => throw NoAnswer([node], timeout),
            T answer => answer,
            AdminRefused { MayHaveTakenEffect: true } doubt =>
                throw new DynamoUnavailableException(doubt.Reason) { MayHaveTakenEffect = true },
            AdminRefused refused => throw new DynamoBadRequestException(refused.Reason),
            var other => throw new InvalidOperationException($"{node} answered with {other.GetType().Name}"),
        };
    }

    public DynamoUnavailableException NoAnswer(IEnumerable<NodeAddress> nodes, TimeSpan timeout) =>
        CertificateExpiry.NoAnswer(system, nodes, timeout);
}
