using Akka.Actor;
using Dynamo.Core.Calls;
using Dynamo.Core.Membership;
using Dynamo.Core.Ring;
using Dynamo.Protocol;
using Microsoft.Extensions.Logging;

namespace Dynamo.Client.Proxy;

/// <summary>The data centre in use by a client with failover. Thread-safe.</summary>
internal sealed partial class SiteChoice(SiteConnection[] sites, ActorSystem system, ILogger log)
{
    private readonly SiteView?[] _views = new SiteView?[sites.Length];
    private readonly TimeSpan?[] _lastWrites = new TimeSpan?[sites.Length];
    private readonly RequestCounts[] _reads = new RequestCounts[sites.Length], _writes = new RequestCounts[sites.Length];
    private readonly TaskCompletionSource _connected = new();
    private readonly Lock _gate = new();
    private volatile SiteRoute? _route;

    /// <summary>Null until each site has responded or timed out: only its peers can tell that a site was rebuilt.</summary>
    public SiteConnection? Current => _route is { } route ? sites[route.Site] : null;

    public Task WhenConnected => _connected.Task;

    private TimeSpan Now => system.Scheduler.MonotonicClock;

    public void Report(SiteConnection site, SiteView view)
    {
        lock (_gate)
        {
            _views[IndexOf(site)] = view;
            // Only its own report unseats a site: an older one may predate the link, and so look like a rebuilt cluster.
            if (site != (Current ?? site) || _views.Any(known => known is null)) return;
            var (before, route) = (_route, Failover.Choose([.. _views.Select((v, i) => v! with { LastWrite = _lastWrites[i] })], _route, Now));
            if (sites[route.Site].Directory is not { } directory) return;
            if (route.Site != (before?.Site ?? 0)) Switched(log, directory.ClusterName);
            _route = route;
            if (before is not null) return;
        }
        system.Dispatchers.DefaultGlobalDispatcher.Schedule(() => _connected.TrySetResult());
    }

    /// <summary>Lets a site's proxy follow a cluster of another id, once another site lists that cluster as active.</summary>
    public void Introduce(SiteConnection site, ClusterDirectory stranger, LinkState links)
    {
        lock (_gate)
        {
            var others = _views.Where((_, i) => sites[i] != site).OfType<SiteView>();
            if (Failover.IsListedAsActive(stranger.ClusterName, links, others))
                site.VouchedId = stranger.State.Header.FoundingId;
        }
    }

    public void Count(SiteConnection site, bool isWrite, bool hasFailed)
    {
        var (counts, i) = (isWrite ? _writes : _reads, IndexOf(site));
        lock (_gate) counts[i] = counts[i].Add(hasFailed);
    }

    /// <summary>Returns the counts since the last call.</summary>
    public (RequestCounts Reads, RequestCounts Writes) TakeCounts(SiteConnection site)
    {
        var i = IndexOf(site);
        lock (_gate)
        {
            var counts = (_reads[i], _writes[i]);
            (_reads[i], _writes[i]) = (default, default);
            return counts;
        }
    }

    /// <summary>Notes an acknowledged write.</summary>
    /// <returns>
    /// The site to which the client is moving or has moved meanwhile. The caller waits until the write is there, or calls
    /// <see cref="Unconfirmed"/>. Null: there is nothing to wait for.
    /// </returns>
    public string? Acknowledged(SiteConnection site, StorageKey key)
    {
        lock (_gate)
        {
            var (from, route) = (_views[IndexOf(site)]!, _route!);
            if ((sites[route.Site] == site ? route.Failback?.To : route.Site) is { } to && _views[to]!.Name is { } target)
                return from.Links.Holds(target, key.Bucket) ? target : null;
            _lastWrites[IndexOf(site)] = Now;
            return null;
        }
    }

    /// <summary>Notes a write that may be in this site alone.</summary>
    public void Unconfirmed(SiteConnection site)
    {
        lock (_gate) _lastWrites[IndexOf(site)] = Now;
    }

    private int IndexOf(SiteConnection site) => Array.IndexOf(sites, site);

    [LoggerMessage(Level = LogLevel.Warning, Message = "requests now go to data centre {Datacenter}")]
    private static partial void Switched(ILogger log, string datacenter);
}
