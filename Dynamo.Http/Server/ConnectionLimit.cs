using System.Net;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Dynamo.Remoting;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace Dynamo.Http.Server;

/// <summary>
/// Limits the HTTP connections, in total and for each address. A small reserve above the limit holds
/// <see cref="ProbeConnection"/>s, so that a supervisor can tell a busy node from a dead one.
/// </summary>
/// <param name="max">dynamo.http.max-connections.</param>
internal sealed partial class ConnectionLimit(int max, TimeProvider time, ILogger<ConnectionLimit> logger)
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, int> _openByAddress = [];

    // Oldest first.
    private readonly List<ProbeConnection> _probes = [];
    private int _open;
    private long? _warnedAt;

    // The reserve may take descriptors that are kept for the store, so it must stay far smaller.
    private static long MaxProbes => Math.Clamp(DescriptorReserve.Descriptors / 32, 1, 64);

    /// <summary>Counts a connection until it closes. Call from one accept loop.</summary>
    /// <param name="hasDescriptors">False: the process is short of file descriptors.</param>
    /// <returns>False: close the connection.</returns>
    public bool Admits(ConnectionContext connection, bool hasDescriptors)
    {
        var address = (connection.RemoteEndPoint as IPEndPoint)?.Address ?? IPAddress.None;
        var limit = hasDescriptors ? TryCount(address) : "the node is short of file descriptors (ulimit -n, LimitNOFILE)";
        if (limit is not null) return AdmitsProbe(connection, limit);
        connection.ConnectionClosed.Register(() => Release(address));
        return true;
    }

    /// <returns>The limit that one more connection would exceed; null: it is counted.</returns>
    private string? TryCount(IPAddress address)
    {
        lock (_lock)
        {
            if (_open >= max) return $"all {max} HTTP connections are in use (dynamo.http.max-connections)";
            var ofAddress = _openByAddress.GetValueOrDefault(address);
            if (ofAddress >= NodeSizing.ConnectionsPerAddress(max))
                return $"{address} has {ofAddress} of the {max} HTTP connections, the most for one address "
                    + "(dynamo.http.max-connections)";
            _openByAddress[address] = ofAddress + 1;
            _open++;
            return null;
        }
    }

    private void Release(IPAddress address)
    {
        lock (_lock)
        {
            _open--;
            if (--_openByAddress[address] == 0) _openByAddress.Remove(address);
        }
    }

    private bool AdmitsProbe(ConnectionContext connection, string limit)
    {
        if (!TryMakeRoom())
        {
            CountRefusal(limit);
            return false;
        }
        var probe = new ProbeConnection(connection, limit);
        connection.Features.Set(probe);
        lock (_lock) _probes.Add(probe);
        var timeout = time.CreateTimer(_ => probe.Abort(), null, ProbeTimeout, Timeout.InfiniteTimeSpan);
        connection.ConnectionClosed.Register(() =>
        {
            timeout.Dispose();
            lock (_lock) _probes.Remove(probe);
            if (!probe.HasProbed) CountRefusal(limit);
        });
        return true;
    }

    // A pool opens connections before it needs them, so the oldest silent one gives way to a new one.
    private bool TryMakeRoom()
    {
        ProbeConnection? silent;
        lock (_lock)
        {
            if (_probes.Count < MaxProbes) return true;
            silent = _probes.Find(probe => !probe.HasProbed);
            if (silent is null) return false;
            _probes.Remove(silent);
        }
        silent.Abort();
        return true;
    }

    private void CountRefusal(string limit)
    {
        NodeMetrics.RefusedConnections.Add(1);
        lock (_lock)
        {
            if (_warnedAt is { } last && time.GetElapsedTime(last) < WarningInterval) return;
            _warnedAt = time.GetTimestamp();
        }
        Refusing(logger, limit);
    }

    [LoggerMessage(6, LogLevel.Warning, "refusing HTTP connections: {Limit}. Close idle clients, or raise the limit")]
    private static partial void Refusing(ILogger logger, string limit);
}
