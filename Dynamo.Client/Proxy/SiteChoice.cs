using Akka.Dispatch;
using Dynamo.Core.Calls;
using Microsoft.Extensions.Logging;

namespace Dynamo.Client.Proxy;

/// <summary>The data centre in use by a client with failover. Thread-safe.</summary>
internal sealed partial class SiteChoice(CompletionQueue[] sites, MessageDispatcher outside, ILogger log)
{
    private readonly SiteView?[] _views = new SiteView?[sites.Length];
    private readonly TaskCompletionSource _connected = new();
    private readonly Lock _gate = new();
    private volatile CompletionQueue? _current;

    /// <summary>Null until each site has responded or timed out: only its peers can tell that a site was rebuilt.</summary>
    public CompletionQueue? Current => _current;

    public Task WhenConnected => _connected.Task;

    public void Report(CompletionQueue site, SiteView view)
    {
        lock (_gate)
        {
            _views[Array.IndexOf(sites, site)] = view;
            // Only its own report unseats a site: an older one may predate the link, and so look like a rebuilt cluster.
            if (site != (_current ?? site) || _views.Any(known => known is null)) return;
            var chosen = sites[Failover.Choose(_views!)];
            if (chosen == _current || chosen.Directory is not { } directory) return;
            if (chosen != (_current ?? sites[0])) Switched(log, directory.ClusterName);
            _current = chosen;
        }
        outside.Schedule(() => _connected.TrySetResult());
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "requests now go to data centre {Datacenter}")]
    private static partial void Switched(ILogger log, string datacenter);
}
