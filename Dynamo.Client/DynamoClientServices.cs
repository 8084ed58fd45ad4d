using Dynamo.Client.Startup;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Dynamo.Client;

/// <summary>Registers a client in a program's services.</summary>
public static class DynamoClientServices
{
    /// <summary>
    /// Adds a singleton <see cref="DynamoClient"/>, created on first use and disposed with the services. It connects in the background; requests wait for
    /// the connection, each no longer than its timeout. It logs to the program's logging, unless the options say otherwise.
    /// It is also the <see cref="IDynamoClient"/>.
    /// </summary>
    /// <param name="services">The program's services.</param>
    /// <param name="contacts">host:port of some nodes, or a connection string.</param>
    /// <exception cref="FormatException">A contact is not host:port.</exception>
    public static IServiceCollection AddDynamoClient(this IServiceCollection services, params string[] contacts) =>
        services.AddDynamoClient(DynamoClientOptions.Of(contacts));

    /// <inheritdoc cref="AddDynamoClient(IServiceCollection, string[])"/>
    public static IServiceCollection AddDynamoClient(this IServiceCollection services, DynamoClientOptions options) => services.AddDynamoClient(_ => options);

    /// <param name="services">The program's services.</param>
    /// <param name="optionsOf">Makes the options, of the program's configuration for example.</param>
    /// <inheritdoc cref="AddDynamoClient(IServiceCollection, string[])"/>
    public static IServiceCollection AddDynamoClient(this IServiceCollection services, Func<IServiceProvider, DynamoClientOptions> optionsOf) => services
        .AddSingleton(provider => Create(provider, optionsOf(provider)))
        .AddSingleton<IDynamoClient>(provider => provider.GetRequiredService<DynamoClient>());

    /// <summary>Adds a singleton client with the options of <see cref="DynamoClientOptions.From"/>.</summary>
    public static IServiceCollection AddDynamoClient(this IServiceCollection services, IConfiguration section) =>
        services.AddDynamoClient(DynamoClientOptions.From(section));

    /// <summary>Adds a singleton client of one of several clusters, for <c>[FromKeyedServices(key)]</c>.</summary>
    public static IServiceCollection AddKeyedDynamoClient(
        this IServiceCollection services, object key, DynamoClientOptions options) => services
        .AddKeyedSingleton(key, (provider, _) => Create(provider, options))
        .AddKeyedSingleton<IDynamoClient>(key, (provider, _) => provider.GetRequiredKeyedService<DynamoClient>(key));

    /// <inheritdoc cref="AddKeyedDynamoClient(IServiceCollection, object, DynamoClientOptions)"/>
    public static IServiceCollection AddKeyedDynamoClient(
        this IServiceCollection services, object key, string connectionString) =>
        services.AddKeyedDynamoClient(key, DynamoClientOptions.Parse(connectionString));

    /// <inheritdoc cref="AddKeyedDynamoClient(IServiceCollection, object, DynamoClientOptions)"/>
    public static IServiceCollection AddKeyedDynamoClient(
        this IServiceCollection services, object key, IConfiguration section) =>
        services.AddKeyedDynamoClient(key, DynamoClientOptions.From(section));

    /// <summary>Adds a check that reads a key with the program's <see cref="DynamoClient"/>: it fails when the program's own gets would.</summary>
    /// <param name="checks">The program's health checks.</param>
    /// <param name="name">The check's name.</param>
    /// <param name="failureStatus">What a failed get means for the program; null: unhealthy.</param>
    /// <param name="timeout">Null: the client's own timeout.</param>
    public static IHealthChecksBuilder AddDynamo(this IHealthChecksBuilder checks, string name = "dynamo", HealthStatus? failureStatus = null, TimeSpan? timeout = null) =>
        checks.Add(new HealthCheckRegistration(
            name, provider => new DynamoHealthCheck(ClientIn(provider)), failureStatus, null, timeout));

    /// <summary>As <see cref="AddDynamo"/>, with a bucket's quorum and grant. The name is "dynamo-bucket-" and the bucket.</summary>
    public static IHealthChecksBuilder AddDynamoBucket(
        this IHealthChecksBuilder checks, string bucket, HealthStatus? failureStatus = null, TimeSpan? timeout = null) =>
        checks.Add(new HealthCheckRegistration(
            $"dynamo-bucket-{bucket}", provider => new DynamoHealthCheck(ClientIn(provider), bucket),
            failureStatus, null, timeout));

    /// <summary>As <see cref="AddDynamo"/>, for a keyed client. The default name is "dynamo-" and the key.</summary>
    public static IHealthChecksBuilder AddKeyedDynamo(
        this IHealthChecksBuilder checks, object key, string? name = null, HealthStatus? failureStatus = null,
        TimeSpan? timeout = null) => checks.Add(new HealthCheckRegistration(
            name ?? $"dynamo-{key}",
            provider => new DynamoHealthCheck(ClientIn(provider, key)),
            failureStatus, null, timeout));

    /// <summary>The client that health checks use. A program with a mock has registered only the interface.</summary>
    internal static IDynamoClient ClientIn(IServiceProvider provider, object? key = null) => key is null
        ? provider.GetService<DynamoClient>() ?? provider.GetRequiredService<IDynamoClient>()
        : provider.GetKeyedService<DynamoClient>(key) ?? provider.GetRequiredKeyedService<IDynamoClient>(key);

    private static DynamoClient Create(IServiceProvider provider, DynamoClientOptions options) => DynamoClient.Create(
        options.Loggers is NullLoggerFactory && provider.GetService<ILoggerFactory>() is { } loggers
            ? options with { Loggers = loggers } : options);

    /// <summary>The client behind any decorator; null if the program has none.</summary>
    internal static DynamoClient? RealClientIn(IServiceProvider provider) =>
        provider.GetService<DynamoClient>() ?? provider.GetService<IDynamoClient>()?.Undecorated;
}
