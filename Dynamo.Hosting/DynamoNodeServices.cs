using Akka.Actor;
using Akka.DependencyInjection;
using Akka.Hosting;
using Akka.Hosting.Logging;
using Dynamo.Actors.Telemetry;
using Dynamo.Hosting.Telemetry;
using Dynamo.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Dynamo.Hosting;

/// <summary>Adds a node to a program that runs a .NET generic host.</summary>
public static class DynamoNodeServices
{
    /// <inheritdoc cref="AddDynamoNode(IServiceCollection, NodeConfig)"/>
    /// <param name="path">The node's HOCON file.</param>
    /// <exception cref="BadConfigException">The file is missing, is not HOCON, or has an invalid setting.</exception>
    public static IServiceCollection AddDynamoNode(this IServiceCollection services, string path) => services.AddDynamoNode(NodeConfig.Load(path));

    /// <summary>
    /// Adds a node, which starts and stops with the host. Its actor system is the service with the key "dynamo", and
    /// also the default one unless the program calls <c>AddAkka</c>. If the node cannot start, the host fails with
    /// <see cref="NodeStartException"/>. If it is removed from its cluster or cannot go on, the host stops.
    /// </summary>
    public static IServiceCollection AddDynamoNode(this IServiceCollection services, NodeConfig config)
    {
        services.AddSingleton(new RunningNode(config));
        NodeLoggers.AddTo(services);
        if (config.Settings.Telemetry.OtlpEndpoint is not null) services.AddHostedService(provider => ActivatorUtilities.CreateInstance<OtlpExport>(provider, config.Settings));
        services.AddKeyedSingleton(NodePaths.SystemName, (provider, _) => CreateSystem(provider, config));
        // AddAkka registers the same services for the program's own system. Those win, whichever call comes first.
        services.TryAddSingleton(provider => provider.GetRequiredKeyedService<ActorSystem>(NodePaths.SystemName));
        services.TryAddSingleton(provider => ActorRegistry.For(provider.GetRequiredService<ActorSystem>()));
        services.TryAddSingleton<IActorRegistry>(provider => provider.GetRequiredService<ActorRegistry>());
        services.TryAddSingleton<IReadOnlyActorRegistry>(provider => provider.GetRequiredService<ActorRegistry>());
        services.TryAddSingleton(typeof(IRequiredActor<>), typeof(RequiredActor<>));
        return services.AddHostedService<NodeService>();
    }

    private static ActorSystem CreateSystem(IServiceProvider provider, NodeConfig config)
    {
        var loggers = provider.GetRequiredService<NodeLoggers>();
        var logging = $"""
            akka.loggers = ["{typeof(AkkaLogger).AssemblyQualifiedName}"]
            akka.stdout-logger-class = "{typeof(AkkaStartStopLogger).AssemblyQualifiedName}"
            """;
        var setup = BootstrapSetup.Create()
            .WithConfig(config.Akka.WithFallback(logging))
            .And(DependencyResolverSetup.Create(provider))
            .And(new LoggerFactorySetup(loggers));
        return AkkaStartStopLogger.WritingTo(loggers, () => ActorSystem.Create(NodePaths.SystemName, setup));
    }
}
