using System.Net;
using Akka.Configuration;
using Dynamo.Core.Gossip;
using Dynamo.Remoting;

namespace Dynamo.Hosting;

/// <summary>Judges the address on which a node listens, which is known only once its hostname is resolved.</summary>
internal static class BindWarnings
{
    /// <summary>Debian maps a machine's own name to 127.0.1.1, so a node of that name listens only for its own machine.</summary>
    /// <returns>Null: the hostname is an address or localhost, does not resolve, or resolves to an external address.</returns>
    public static async Task<string?> OfLoopbackNameAsync(Config akka)
    {
        var host = akka.GetString(NodeConfig.HostKey, "");
        if (host.Length == 0 || HostReach.Of(host) != AddressReach.Unknown) return null;
        return OfName(host, await OwnHostname.TryResolveAsync(akka.GetConfig(NodeConfig.Tcp)));
    }

    public static string? OfName(string host, IPAddress? address)
    {
        if (address is null || !IPAddress.IsLoopback(address)) return null;
        return $"{NodeConfig.HostKey} = '{host}' resolves to the loopback address {address}, so no other machine can reach "
            + $"this node: set hostname = \"0.0.0.0\" and public-hostname = \"{host}\", or correct /etc/hosts";
    }
}
