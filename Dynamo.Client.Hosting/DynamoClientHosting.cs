using Akka;
using Akka.Actor;
using Akka.Hosting;
using Dynamo.Client.Messages;
using Dynamo.Core.Membership;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Dynamo.Client.Hosting;

/// <summary>
/// Registers a <see cref="DynamoProxy"/> under <see cref="DynamoProxyKey"/>. The client has its own connections, so the
/// application's actor system needs no remoting and keeps all its settings.
/// </summary>
public static class DynamoClientHosting
{
    /// <summary>Adds a proxy for a new client, given host:port of some nodes.</summary>
    /// <exception cref="FormatException">A contact is not host:port.</exception>
    public static AkkaConfigurationBuilder WithDynamoClient(
        this AkkaConfigurationBuilder builder, params string[] contacts) =>
        builder.WithDynamoClient(new DynamoClientOptions { Contacts = [.. contacts.Select(NodeAddress.Parse)] });

    /// <summary>Adds a proxy for a new client, which connects in the background and closes with the system.</summary>
    public static AkkaConfigurationBuilder WithDynamoClient(
        this AkkaConfigurationBuilder builder, DynamoClientOptions options) =>
        builder.WithActors((system, registry, services) =>
        {
            var loggers = options.Loggers is NullLoggerFactory ? services.GetService<ILoggerFactory>() : null;
            var client = DynamoClient.Create(options with { Loggers = loggers ?? options.Loggers });
            // The last phase, so that actors can still write while their shards and singletons are handed over.
            CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseActorSystemTerminate, "dynamo", async () =>
            {
                await client.DisposeAsync();
                return Done.Instance;
            });
            Register(system, registry, client);
        });

    /// <summary>Adds a proxy for the client that <c>services.AddDynamoClient</c> has registered.</summary>
    public static AkkaConfigurationBuilder WithDynamoClient(this AkkaConfigurationBuilder builder) =>
        builder.WithActors((system, registry, services) => Register(
            system, registry, services.GetService<DynamoClient>() ?? throw new InvalidOperationException(
                "no DynamoClient is registered: call services.AddDynamoClient, or pass contacts to WithDynamoClient")));

    private static void Register(ActorSystem system, IActorRegistry registry, DynamoClient client) =>
        registry.Register<DynamoProxyKey>(system.ActorOf(DynamoProxy.PropsFor(client), "dynamo-proxy"));
}
