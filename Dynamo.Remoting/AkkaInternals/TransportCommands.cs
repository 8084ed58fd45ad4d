using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;
using Akka.Remote.Transport;

namespace Dynamo.Remoting;

/// <summary>
/// Connection management on either transport. DotNetty reports success for management commands that it ignores, so it
/// is sent none.
/// </summary>
internal static class TransportCommands
{
    private const string Tcp = "akka.remote.dot-netty.tcp";

    /// <summary>Whether an actor system's configuration selects Akka.Remote's own DotNetty transport.</summary>
    public static bool IsStock(Config config) =>
        config.GetString($"{Tcp}.transport-class", "").StartsWith("Akka.Remote.", StringComparison.Ordinal);

    /// <summary>The system's <c>ssl</c> section, or null without TLS.</summary>
    public static Config? SslOf(ActorSystem system) =>
        system.Settings.Config.IsOn($"{Tcp}.enable-ssl") ? system.Settings.Config.GetConfig($"{Tcp}.ssl") : null;

    /// <summary>
    /// Drops the connections to a peer, so that the next message dials again. When a pending dial crosses with that of
    /// a restarted peer, Akka.Remote can leave each side writing to a connection that the other never reads.
    /// Heartbeats still flow on both, so neither times out.
    /// </summary>
    public static void Reconnect(ActorSystem system, Address peer)
    {
        if (IsStock(system.Settings.Config)) DropEndpoint(system, peer);
        else Send(system, new ForceDisassociate(peer), unsupported: () => { });
    }

    /// <summary>Checks that a new connection to an address reaches the system that advertises it.</summary>
    /// <param name="result">Called once, on any thread. True also if the transport cannot check.</param>
    public static void CheckDial(ActorSystem system, Address peer, Action<bool> result)
    {
        if (IsStock(system.Settings.Config)) _ = DialAsync(system, peer, result);
        else Send(system, new DialCheck(peer, result), unsupported: () => result(true));
    }

    /// <summary>Finds the certificate name and socket address of a connected client.</summary>
    /// <param name="result">Called once, on any thread. Null if the transport does not know them.</param>
    public static void Identify(ActorSystem system, Address client, Action<string?> result)
    {
        if (IsStock(system.Settings.Config)) result(null);
        else Send(system, new WhoIs(client, result), unsupported: () => result(null));
    }

    /// <summary>Stops Akka.Remote's endpoint actors for a peer. Without a uid, quarantine only gates briefly.</summary>
    internal static void DropEndpoint(ActorSystem system, Address peer)
    {
        if (RemotingOf(system) is { DefaultAddress.Protocol: var protocol } remoting)
            remoting.Quarantine(peer.WithProtocol(protocol), uid: null);
    }

    private static async Task DialAsync(ActorSystem system, Address peer, Action<bool> result)
    {
        using var timeout =
            new CancellationTokenSource(system.Settings.Config.GetTimeSpan($"{Tcp}.connection-timeout"));
        var port = peer.Port ?? 0;
        try
        {
            result(await OwnAddress.AskAsync(peer.Host, port, SslOf(system), timeout.Token) == (peer.Host, port));
        }
        catch (ConfigurationException)
        {
            // The certificate was given in code, where only DotNetty can use it.
            result(true);
        }
    }

    private static void Send(ActorSystem system, object command, Action unsupported) =>
        (RemotingOf(system)?.ManagementCommand(command) ?? Task.FromResult(false)).ContinueWith(
            sent =>
            {
                if (sent.Exception is not null || sent.IsCanceled || !sent.GetAwaiter().GetResult()) unsupported();
            },
            CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);

    private static RemoteTransport? RemotingOf(ActorSystem system) =>
        (((ExtendedActorSystem)system).Provider as IRemoteActorRefProvider)?.Transport;
}
