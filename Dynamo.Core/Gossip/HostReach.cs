using System.Net;
using Dynamo.Core.Membership;

namespace Dynamo.Core.Gossip;

/// <summary>Whether nodes can reach each other by the addresses that they are known by.</summary>
internal static class HostReach
{
    public static AddressReach Of(string host)
    {
        if (string.Equals(host, "localhost", StringComparison.OrdinalIgnoreCase)) return AddressReach.Loopback;
        if (!IPAddress.TryParse(host.Trim('[', ']'), out var address)) return AddressReach.Unknown;
        if (address.IsIPv4MappedToIPv6) address = address.MapToIPv4();
        return address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any) ? AddressReach.Any
            : IPAddress.IsLoopback(address) ? AddressReach.Loopback : AddressReach.Machine;
    }

    /// <summary>The reason why a node cannot be known by a host with these seeds; null: it can, as far as the texts say.</summary>
    public static string? WhyNot(string host, IEnumerable<NodeAddress> seeds)
    {
        if (Of(host) == AddressReach.Any) return "is a wildcard address, which other nodes cannot connect to";
        foreach (var seed in seeds)
        {
            if (Of(seed.Host) == AddressReach.Any) return $"cannot use the seed {seed}, which is a wildcard address";
            if (IsMutual(host, seed.Host)) continue;
            return Of(host) == AddressReach.Loopback
                ? $"is a loopback address, but the seed {seed} is remote"
                : $"is an external address, but the seed {seed} is a loopback address";
        }
        return null;
    }

    /// <summary>Both nodes can be reached from other machines, or both are on one.</summary>
    public static bool IsMutual(string here, string there) => (Of(here), Of(there)) switch
    {
        (AddressReach.Any, _) or (_, AddressReach.Any) => false,
        (AddressReach.Loopback, AddressReach.Machine) or (AddressReach.Machine, AddressReach.Loopback) => false,
        _ => true,
    };
}
