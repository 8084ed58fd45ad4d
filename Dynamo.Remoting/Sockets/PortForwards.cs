using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;

namespace Dynamo.Remoting;

/// <summary>
/// Peers that are reachable only at another address than they advertise, such as a container's published port. The
/// socket transport dials the forwarded address; Akka.Remote still knows the peer by the advertised one.
/// </summary>
internal sealed class PortForwards
{
    private static readonly ConditionalWeakTable<ActorSystem, PortForwards> BySystem = [];
    private static readonly TimeSpan DirectTimeout = TimeSpan.FromMilliseconds(500);
    private readonly ConcurrentDictionary<(string, int), (string, int)> _forwards = [];

    /// <summary>Applies to all actor systems. Only for a process that talks to a single cluster.</summary>
    public static PortForwards OfProcess { get; } = new();

    public static PortForwards Of(ActorSystem system) => BySystem.GetOrCreateValue(system);

    /// <summary>Asks a contact for its advertised address, and adds a forward if that address is unreachable.</summary>
    /// <inheritdoc cref="OwnAddress.AskAsync(string, int, Config?, CancellationToken)"/>
    public async Task<(string Host, int Port)?> DiscoverAsync(
        string host, int port, Config? ssl, CancellationToken cancellation)
    {
        var advertised = await OwnAddress.AskAsync(host, port, ssl, cancellation);
        if (advertised is not { } own || own == (host, port)) return advertised;
        // The direct route is preferred: the contact may be a load balancer, which leads to any node.
        using var timeout = new CancellationTokenSource(DirectTimeout);
        if (await OwnAddress.AskAsync(own.Host, own.Port, ssl, timeout.Token) != own) _forwards[own] = (host, port);
        return own;
    }

    internal (string Host, int Port) Resolve((string Host, int Port) advertised) =>
        _forwards.GetValueOrDefault(advertised, OfProcess._forwards.GetValueOrDefault(advertised, advertised));
}
