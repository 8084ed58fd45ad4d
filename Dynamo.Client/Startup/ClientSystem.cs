using Akka.Actor;
using Akka.Configuration;
using Dynamo.Protocol;

namespace Dynamo.Client.Startup;

/// <summary>A client's own actor system.</summary>
internal static class ClientSystem
{
    private const string NamePrefix = "dynamo-client-";
    private const int MaxHostname = 253;

    /// <exception cref="ArgumentException">The hostname is none, or the certificate of <see cref="DynamoClientOptions.Tls"/> cannot be read.</exception>
    public static ActorSystem Create(DynamoClientOptions options)
    {
        // The system's threads and timers would keep the caller's AsyncLocal values, and log under its trace.
        using var noContext = ExecutionContext.SuppressFlow();
        try
        {
            return ActorSystem.Create(NewName(), ConfigOf(options));
        }
        catch (Exception e) when (options.Tls is not null && ConfigurationFault(e) is { } reason)
        {
            throw new ArgumentException($"TLS: {reason.Message}", e);
        }
    }

    // Akka.Remote starts its transport in a task, by reflection.
    private static ConfigurationException? ConfigurationFault(Exception? e) =>
        e is null or ConfigurationException ? e as ConfigurationException : ConfigurationFault(e.InnerException);

    // Akka.Remote knows a peer by its system's name, host and port together. Host and port are of no use: behind NAT and in containers two clients may have
    // the same, and a node would take the younger for a restart of the older. So the name is unique, and no node ever dials a client.
    private static string NewName() => $"{NamePrefix}{(ulong)Random.Shared.NextInt64():x16}";

    private static Config ConfigOf(DynamoClientOptions options) => (options.Tls is { } tls ? options.AkkaConfig.WithFallback(tls.ToConfig()) : options.AkkaConfig)
        .WithFallback(ConfigurationFactory.ParseString($$"""
            akka {
              loglevel = OFF
              stdout-loglevel = OFF
              log-dead-letters = off
              log-dead-letters-during-shutdown = off
              # A process that ends with an open client does not wait for it: nobody is left to receive the answers.
              coordinated-shutdown.run-by-clr-shutdown-hook = off
              # For so long nothing is sent to a node after its connection was lost: a client that was suspended has lost all of them, and its user waits.
              remote.retry-gate-closed-for = 100ms
              # An idle client should wake no threads. It sends no system messages, so their timers can be slow.
              scheduler.implementation = "Dynamo.Remoting.TicklessScheduler, Dynamo.Remoting"
              scheduler.tick-duration = 1ms
              remote { system-message-ack-piggyback-timeout = 20s, resend-interval = 20s }
              # Nodes answer over the connections that the client makes, so nobody needs to reach the port that Akka.Remote listens on.
              remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0, public-hostname = "{{Checked(options.Hostname)}}" }
            }
            """))
        .WithFallback(WireConfig.Fallback);

    private static string Checked(string hostname) =>
        hostname.Length <= MaxHostname && Uri.CheckHostName(hostname) != UriHostNameType.Unknown
            ? hostname
            : throw new ArgumentException($"the hostname '{hostname}' is not a host name or IP address", nameof(DynamoClientOptions.Hostname));
}
