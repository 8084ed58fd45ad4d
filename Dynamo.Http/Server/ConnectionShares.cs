using System.Collections.Concurrent;
using System.Net;
using Dynamo.Actors.Settings;
using Microsoft.AspNetCore.Connections;

namespace Dynamo.Http.Server;

/// <summary>One address gets at most three quarters of all connections. Others, such as a load balancer that asks for health, still find one.</summary>
/// <param name="max">Connections of all addresses (<c>dynamo.http.max-connections</c>).</param>
internal sealed class ConnectionShares(int max)
{
    private readonly ConcurrentDictionary<IPAddress, int> _open = new();

    public ConnectionDelegate Guarding(ConnectionDelegate next) => async connection =>
    {
        var address = (connection.RemoteEndPoint as IPEndPoint)?.Address ?? IPAddress.None;
        try
        {
            // Otherwise it is closed without a word.
            if (_open.AddOrUpdate(address, 1, (_, open) => open + 1) <= NodeSizing.ConnectionsPerAddress(max))
                await next(connection);
        }
        finally
        {
            if (_open.AddOrUpdate(address, 0, (_, open) => open - 1) == 0) _open.TryRemove(KeyValuePair.Create(address, 0));
        }
    };
}
