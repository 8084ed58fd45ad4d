using Akka.Configuration;
using Dynamo.Actors.Settings;
using Dynamo.Actors.Telemetry;
using Dynamo.Http.Access;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Dynamo.Http;

/// <summary>Adds HTTP to a program that runs a node.</summary>
public static class DynamoHttpServices
{
    /// <summary>Reads the files that <c>dynamo.http</c> names, as the start will.</summary>
    /// <exception cref="ConfigurationException">One of them is missing or of no use.</exception>
    public static void CheckFiles(DynamoSettings settings)
    {
        if (settings.Http.IsEnabled) _ = new Door(settings.Http, NullLogger<Door>.Instance);
    }

    /// <summary>
    /// Serves HTTP for the node in the services' actor system, unless <c>dynamo.http.enabled</c> is off. Add it after the node: it starts after it and stops
    /// before it. If it cannot start, the host fails with <see cref="HttpStartException"/>.
    /// </summary>
    public static IServiceCollection AddDynamoHttp(this IServiceCollection services, DynamoSettings settings)
    {
        var running = new RunningHttp();
        services.AddSingleton(running);
        NodeLoggers.AddTo(services);
        return settings.Http.IsEnabled ? services.AddHostedService(provider => ActivatorUtilities.CreateInstance<HttpService>(provider, settings, running)) : services;
    }
}
