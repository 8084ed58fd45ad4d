using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Dynamo.Protocol;
using Dynamo.Remoting;

namespace Dynamo.Client.Startup;

/// <summary>What a client needs from an actor system that belongs to the application.</summary>
internal static class ApplicationSystem
{
    public static Config Fallback { get; } = ConfigurationFactory
        .ParseString($"akka.actor.provider = \"{typeof(ClientOnlyProvider).FullName}, Dynamo.Client\"")
        .WithFallback(WireConfig.Minimal);

    /// <exception cref="ArgumentException">The system cannot talk to nodes. The message says why.</exception>
    public static ActorSystem Checked(ActorSystem system) => ProblemOf(system) is { } problem
        ? throw new ArgumentException($"actor system '{system.Name}' {problem}", nameof(system))
        : system;

    private static string? ProblemOf(ActorSystem system)
    {
        const string fix = "create it with config.WithFallback(DynamoClient.ActorSystemConfig)";
        if (((ExtendedActorSystem)system).Provider.DefaultAddress.HasLocalScope)
            return $"has no remoting: {fix}, and akka.actor.provider unset, remote or cluster";
        if (!system.Settings.Config.HasPath("akka.actor.serializers.dynamo"))
            return $"has no serializer for AkkaDynamo's messages: {fix}";
        return SocketTransport.IgnoredTlsSetting(system.Settings.Config) is { } ignored
            ? $"runs on DotNetty, which ignores {ignored}: leave akka.actor.provider unset, or use DynamoClient.Create"
            : null;
    }
}

/// <summary>
/// The provider of an application that has chosen none, whose port is therefore open only for the client's sake. It
/// adds the transport and guards of hocon/wire.conf. An application with its own provider gets none of them.
/// </summary>
internal sealed class ClientOnlyProvider(string systemName, Settings settings, EventStream eventStream)
    : DirectRefProvider(systemName, WithWireConfig(settings), eventStream)
{
    private static Settings WithWireConfig(Settings settings)
    {
        settings.InjectTopLevelFallback(WireConfig.Fallback.WithFallback(
            WireConfig.LoadRemoteDefaults()));
        // The base class injects Akka.Remote's defaults above all other fallbacks. In a copy, wire.conf is no fallback.
        return new Settings(settings.System, settings.Config, settings.Setup);
    }
}
