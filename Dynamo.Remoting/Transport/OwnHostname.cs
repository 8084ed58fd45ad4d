using System.Net;
using System.Net.Sockets;
using Akka.Configuration;

namespace Dynamo.Remoting;

/// <summary>Tells which address the transport's <c>hostname</c> binds.</summary>
internal static class OwnHostname
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <param name="tcp">The transport's section of the configuration.</param>
    /// <returns>Null: the name is unknown, or no name server has responded in time.</returns>
    public static async Task<IPAddress?> TryResolveAsync(Config tcp)
    {
        using var limit = new CancellationTokenSource(Timeout);
        try
        {
            var addresses = await Addresses.Resolve(
                tcp.GetString("hostname"), tcp.IsOn("dns-use-ipv6"), tcp.IsOn("enforce-ip-family"), limit.Token);
            return addresses[0];
        }
        catch (Exception e) when (e is SocketException or ArgumentException or OperationCanceledException)
        {
            return null;
        }
    }
}
