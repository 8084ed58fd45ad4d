using Akka.Configuration;
using Dynamo.Actors.Settings;
using Dynamo.Core.Access;
using Dynamo.Core.Gossip;
using Dynamo.Remoting;

namespace Dynamo.Actors.Access;

/// <summary>Reads a node's <see cref="Exposure"/> from its configuration.</summary>
internal static class NodeExposure
{
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const string Transports = "akka.remote.enabled-transports";

    public static Exposure Of(Config akka, DynamoSettings settings) => new(
        settings.Network.IsTrusted,
        IsPortLocal: akka.GetStringList(Transports, []).Append(Tcp)
            .All(transport => HostReach.Of(akka.GetString($"{transport}.hostname", "")) == AddressReach.Loopback),
        WhyPortIsOpen(akka),
        IsHttpLocal: !settings.Http.IsEnabled || HostReach.Of(settings.Http.Hostname) == AddressReach.Loopback,
        HasTokens: settings.Http.Tokens.Length > 0);

    /// <returns>Null: the transport demands a valid certificate of each caller.</returns>
    public static string? WhyPortIsOpen(Config akka) =>
        TransportCommands.IsStock(akka) ? $"the stock transport identifies no caller ({Tcp}.transport-class)"
        : !akka.IsOn($"{Tcp}.enable-ssl") ? $"TLS is off ({Tcp}.enable-ssl)"
        : HasOtherTransport(akka) ? $"another transport listens too ({Transports})"
        : !akka.IsOn($"{Tcp}.ssl.require-mutual-authentication", usual: true) ? "ssl.require-mutual-authentication is off"
        : akka.IsOn($"{Tcp}.ssl.suppress-validation") ? "ssl.suppress-validation is on"
        : null;

    /// <summary>Whether the transport would believe every CA of the operating system.</summary>
    public static bool LacksAuthorities(Config akka) => !TransportCommands.IsStock(akka) && akka.IsOn($"{Tcp}.enable-ssl")
        && !akka.IsOn($"{Tcp}.ssl.suppress-validation") && akka.GetString($"{Tcp}.ssl.authorities", "") is not { Length: > 0 };

    private static bool HasOtherTransport(Config akka) => akka.GetStringList(Transports, []).Any(transport => transport != Tcp);
}
