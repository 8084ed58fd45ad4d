using Dynamo.Client.Proxy;
using Dynamo.Client.Startup;
using Dynamo.Core.Calls;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;

namespace Dynamo.Client;

// The path of requests that may fail over, or that wait for other data centres.
public sealed partial class DynamoClient
{
    private static readonly TimeSpan ConnectionPoll = TimeSpan.FromMilliseconds(20);

    /// <summary>The name of the cluster that gets this client's requests; null: not connected yet.</summary>
    public string? Datacenter => Site?.Directory?.ClusterName;

    private SiteConnection? Site => _choice is null ? _firstSite : _choice.Current;

    /// <summary>The state of the site in use. Null: its directory has not arrived.</summary>
    internal ClusterState? State => Site?.Directory?.State;

    private SiteChoice StartFailover()
    {
        SiteConnection[] sites =
            [_firstSite, .. _options.FailoverContacts().Select(c => StartProxy(_options with { Contacts = c }))];
        var choice = new SiteChoice(sites, _system, _options.Loggers.CreateLogger("Dynamo.Client"));
        _actors.AddRange(sites.Select(site => _system.ActorOf(SiteProbe.Props(site, choice, _options))));
        return choice;
    }

    private async Task<T> AskAcrossSitesAsync<T>(
        ResultForm<T> form, ClientRequest request, DatacenterWait wait, TimeSpan timeout, CancellationToken cancellation)
    {
        var site = Site is { Directory: not null } ready
            ? ready : await AwaitSiteAsync(Now + timeout, cancellation).ConfigureAwait(false);
        if (site is null) return form.OrThrow(NoAnswer(_options.AllContacts(), timeout));
        // With only the time that the wait has left, the request could fail in a healthy site, and count against it.
        var deadline = Now + timeout;
        var reply = await AskSiteAsync(site, request, timeout, cancellation).ConfigureAwait(false);
        if (MayRepeatElsewhere(reply.Error) && Site is { } next && next != site)
        {
            (site, deadline) = (next, Now + timeout);
            reply = await AskSiteAsync(site, request, timeout, cancellation).ConfigureAwait(false);
        }
        if (!reply.IsDone) return form.OrThrow(reply.Error);
        if (request is PutRequest && _choice?.Acknowledged(site, request.Key) is { } target)
            await AwaitFailbackAsync(site, target, request.Key, reply.Value, deadline, cancellation).ConfigureAwait(false);
        if (wait == DatacenterWait.None) return form.Of(reply.Value);

        var stored = form.Of(reply.Value) as PutResult ?? ResultForm.Put.Of(reply.Value);
        var replication = new ReplicationWait(_system, site.Directory!, request.Key, stored, wait == DatacenterWait.All);
        var put = await AwaitReplicationAsync(replication, deadline, cancellation).ConfigureAwait(false);
        return put is T tried ? tried : put.Value is T receipt ? receipt : throw put.Error!;
    }

    private async Task<DynamoResult<ClientReply>> AskSiteAsync(
        SiteConnection site, ClientRequest request, TimeSpan timeout, CancellationToken cancellation)
    {
        var reply = await SubmitAsync(site, ResultForm.TryReply, request, timeout, cancellation).ConfigureAwait(false);
        if (reply.Error is { MayHaveTakenEffect: true }) _choice?.Unconfirmed(site);
        // Overload would follow the clients to the next site, and a request's own quorum may be more than a healthy site has.
        if (reply.Error is not DynamoOverloadedException
            && (reply.Error is not DynamoQuorumException || request.Quorum.IsNone))
            _choice?.Count(site, request is PutRequest, reply.Error is DynamoUnavailableException or DynamoQuorumException);
        return reply;
    }

    /// <summary>See <see cref="SiteRoute.Failback"/>. A write that is not confirmed in time still succeeds.</summary>
    private async Task AwaitFailbackAsync(
        SiteConnection site, string target, StorageKey key, ClientReply stored, TimeSpan deadline, CancellationToken cancellation)
    {
        var isConfirmed = false;
        try
        {
            var wait = new ReplicationWait(_system, site.Directory!, key, ResultForm.Put.Of(stored), needsAll: true);
            var put = await AwaitReplicationAsync(wait, Now + ((deadline - Now) / 2), cancellation).ConfigureAwait(false);
            isConfirmed = (put.Value ?? (put.Error as DynamoReplicationException)?.Receipt)?.Datacenters.Contains(target) == true;
        }
        finally
        {
            if (!isConfirmed) _choice!.Unconfirmed(site);
        }
    }

    private DynamoUnavailableException NoAnswer(IEnumerable<NodeAddress> contacts, TimeSpan timeout) =>
        CertificateExpiry.NoAnswer(_system, contacts, timeout);

    private static bool MayRepeatElsewhere(DynamoException? error) =>
        error is { IsTransient: true, MayHaveTakenEffect: false };

    /// <returns>Null if the deadline passes or the client stops first.</returns>
    private async Task<SiteConnection?> AwaitSiteAsync(TimeSpan deadline, CancellationToken cancellation)
    {
        while (Now < deadline && !_isDisposed)
        {
            if (Site is { Directory: not null } site) return site;
            foreach (var unconnected in _proxyProps.Keys) RestartIfTerminated(unconnected);
            await PauseAsync(ConnectionPoll, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellation.ThrowIfCancellationRequested();
        }
        return null;
    }

    private async Task<DynamoResult<PutResult>> AwaitReplicationAsync(
        ReplicationWait wait, TimeSpan deadline, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, _closing.Token);
        try
        {
            stop.Token.ThrowIfCancellationRequested();
            return await wait.RunAsync(deadline, _options.AttemptTimeout, stop.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return wait.Unconfirmed("the client stopped before they confirmed it");
        }
    }
}
