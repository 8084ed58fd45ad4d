using System.Net;

namespace Dynamo.Remoting;

/// <summary>
/// Resolves host names on threads of their own, with one lookup in flight for each name. On Unix, .NET blocks a thread
/// of the pool for each lookup and cannot cancel it, so a silent name server would starve the actors.
/// </summary>
internal sealed class NameLookups(Func<string, IPAddress[]> resolve)
{
    public static readonly NameLookups Default = new(Dns.GetHostAddresses);
    private readonly Dictionary<string, Task<IPAddress[]>> _inFlight = new(StringComparer.Ordinal);

    public Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation)
    {
        lock (_inFlight)
        {
            if (!_inFlight.TryGetValue(host, out var lookup))
            {
                lookup = Start(host);
                _inFlight[host] = lookup;
            }
            return lookup.WaitAsync(cancellation);
        }
    }

    private Task<IPAddress[]> Start(string host)
    {
        try
        {
            return Task.Factory.StartNew(
                () => Resolve(host), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        }
        catch (TaskSchedulerException)
        {
            // The process is at its limit of threads.
            return Task.Run(() => Resolve(host));
        }
    }

    private IPAddress[] Resolve(string host)
    {
        try
        {
            return resolve(host);
        }
        finally
        {
            lock (_inFlight) _inFlight.Remove(host);
        }
    }
}
