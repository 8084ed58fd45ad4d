using System.Collections.Concurrent;
using System.Collections.Immutable;
using Akka.Actor;
using Dynamo.Client.Startup;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Client.Proxy;

/// <summary>
/// Sends a feed consumer's requests to the members: directly, or through another node if a member does not respond.
/// Requests to different members may run at once.
/// </summary>
internal sealed class FeedMembers(
    ActorSystem system, SiteConnection site, DynamoClientOptions options,
    ConcurrentDictionary<NodeId, FeedReadGate> gates, CancellationToken stop)
{
    private static readonly TimeSpan RelayFor = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ConnectionPoll = TimeSpan.FromMilliseconds(20);

    // When each node last responded directly, and when a relay last had to stand in for it.
    private readonly ConcurrentDictionary<NodeId, TimeSpan> _heardAt = [];
    private readonly ConcurrentDictionary<NodeId, TimeSpan> _relayedAt = [];

    /// <inheritdoc cref="LibrarySettings.Party"/>
    public object? Party { get; init; }

    public TimeSpan Now => system.Scheduler.MonotonicClock;

    /// <summary>After <see cref="ConnectAsync"/>.</summary>
    public ClusterDirectory Directory => site.Directory!;

    public async Task ConnectAsync(TimeSpan timeout)
    {
        for (var deadline = Now + timeout; site.Directory is not { State.Ring.To.IsNone: false };)
        {
            if (Now < deadline) await PauseAsync(ConnectionPoll).ConfigureAwait(false);
            else if (site.Directory is null) throw NoAnswer(timeout);
            else throw Admin.NodeQuestions.NotFormed(site.Directory);
        }
    }

    public Task PauseAsync(TimeSpan time) => system.Pause(time, stop);

    public DynamoUnavailableException NoAnswer(TimeSpan timeout) =>
        CertificateExpiry.NoAnswer(system, options.Contacts, timeout);

    /// <returns>Null: no node responded.</returns>
    public Task<IWireMessage?> PollAsync(FeedPoll poll) => AskAsync(poll, poll with { WaitMs = 0 }, options.AttemptTimeout);

    /// <inheritdoc cref="PollAsync"/>
    public Task<IWireMessage?> RenewAsync(FeedRenewal renewal) => AskAsync(renewal, renewal, options.AttemptTimeout);

    /// <summary>
    /// The time that a read may take before another member is tried. A long timeout is meant for outages, and must not
    /// be spent on one member that has crashed.
    /// </summary>
    /// <param name="timeout">The caller's timeout.</param>
    /// <param name="backoff">Each step doubles the time.</param>
    public TimeSpan ReadTimeout(TimeSpan timeout, int backoff = 0) =>
        TimeSpan.FromSeconds(Math.Min(timeout.TotalSeconds, options.AttemptTimeout.TotalSeconds * (3 << backoff)));

    /// <returns>The whole states of the first keys (at least one), or a refusal; null: no node responded.</returns>
    public async Task<IWireMessage?> ReadAsync(FeedRead read, TimeSpan timeout)
    {
        var response = await ReadPartAsync(read).ConfigureAwait(false);
        for (var part = 1; response is FeedStates { States: [{ Got.HasMore: true } first] }; part++)
        {
            response = await ReadPartAsync(read with { Keys = [read.Keys[0]], Part = part }).ConfigureAwait(false);
            if (response is not FeedStates { States: [var next] }) break;
            var values = first.Got.Values.AddRange(next.Got.Values);
            response = next.State != first.State ? new FeedRefused("a large key has changed while it was read")
                : new FeedStates([next with { Got = next.Got with { Values = values } }]);
        }
        return response is FeedStates { States.Length: var count } && (count == 0 || count > read.Keys.Length)
            ? null : response;

        Task<IWireMessage?> ReadPartAsync(FeedRead part) =>
            gates.GetOrAdd(read.Member, _ => new()).RunAsync(Party, () => AskAsync(part, retry: null, timeout), stop);
    }

    /// <summary>As <see cref="ReadAsync"/>, through each owner of the first key until one succeeds.</summary>
    /// <exception cref="DynamoException">None has succeeded.</exception>
    public async Task<FeedStates> ReadAnywhereAsync(ImmutableArray<StorageKey> keys, TimeSpan timeout)
    {
        var (cluster, refusal) = (Directory, default(string));
        var ring = cluster.State.Ring.Serving;
        foreach (var member in ring.Owners[ring.PartitionOf(keys[0].Token)].OrderBy(node => cluster.Unreachable.Contains(node)))
        {
            var response = await ReadAsync(new(member, keys[0].Bucket, keys), ReadTimeout(timeout)).ConfigureAwait(false);
            if (response is FeedStates states) return states;
            refusal = FeedStart.RefusalIn(response) ?? refusal;
        }
        throw refusal is null ? NoAnswer(timeout) : new DynamoUnavailableException(refusal);
    }

    // The retry is sent on the other route if the request gets no response.
    private async Task<IWireMessage?> AskAsync(FeedRequest request, FeedRequest? retry, TimeSpan timeout)
    {
        var member = request.Member;
        var isRelayed = !Directory.State.Members.ContainsKey(member)
            || (_relayedAt.TryGetValue(member, out var since) && Now - since < RelayFor);
        var wait = TimeSpan.FromMilliseconds((request as FeedPoll)?.WaitMs ?? 0);
        var response = await SendAsync(isRelayed ? RelayOf(member) : member, request, wait + timeout).ConfigureAwait(false);
        // The relay may be the node that is cut off from the member.
        if (isRelayed && response is null or FeedRefused) _relayedAt.TryRemove(member, out _);
        if (response is not null || retry is null) return response;
        response = await SendAsync(isRelayed ? member : RelayOf(member), retry, timeout).ConfigureAwait(false);
        if (!isRelayed && response is FeedPolled) _relayedAt[member] = Now;
        return response;
    }

    private NodeId? RelayOf(NodeId member) =>
        Directory.State.Present.Select(other => other.Id).Where(other => other != member)
            .OrderByDescending(other => (_heardAt.GetValueOrDefault(other, TimeSpan.MinValue), other == Directory.Node))
            .Cast<NodeId?>().FirstOrDefault();

    private async Task<IWireMessage?> SendAsync(NodeId? to, FeedRequest request, TimeSpan timeout)
    {
        stop.ThrowIfCancellationRequested();
        if (to is not { } node || !Directory.State.Members.TryGetValue(node, out Member? known)) return null;
        var sentAt = Now;
        var target = NodePaths.Of(system, node, known.Address, NodePaths.Feeds);
        var limit = Now + DynamoClient.LongestTimeout;
        var ask = target.AskWhile<IWireMessage>(
            request, timeout, () => Now < limit && SlowTransfers.Of(system).IsReceivingFrom(target), stop);
        var response = await system.Outside(ask.OrNullOnTimeout()).ConfigureAwait(false);
        if (response is null && Reconnects.Of(system)?.HasMovedSince(known.Address, sentAt) == true)
            return await SendAsync(to, request, timeout).ConfigureAwait(false);
        if (response is null) _heardAt.TryRemove(node, out _);
        else _heardAt[node] = Now;
        return response;
    }
}
