using System.Diagnostics.CodeAnalysis;
using Dynamo.Client.Leases;
using Dynamo.Client.Schema;
using Dynamo.Client.Typed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Dynamo.Client.Processors;

/// <summary>Registers feed processors. See docs/use/feed.md.</summary>
public static class DynamoFeedProcessors
{
    /// <summary>
    /// Adds a hosted service that gives each change of a bucket to a handler at least once, in one instance at a time. It
    /// also adds the health check "dynamo-feed-NAME", which is degraded while the processor fails or is a minute behind.
    /// </summary>
    /// <param name="services">The program's services.</param>
    /// <param name="name">Instances with the same name and bucket share one lease and one cursor.</param>
    /// <param name="bucket">A bucket with a feed, which <see cref="DynamoSchema.AddDynamoBucket{T}"/> declares.</param>
    /// <param name="options">The lease and the prefix.</param>
    /// <typeparam name="T">The type of the bucket's values.</typeparam>
    /// <typeparam name="THandler">Becomes a scoped service, unless it is registered already.</typeparam>
    /// <exception cref="ArgumentException">An option is invalid, or the program has a processor of this name.</exception>
    public static IServiceCollection AddDynamoFeedProcessor<
        T, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] THandler>(
        this IServiceCollection services, string name, string bucket, FeedProcessorOptions? options = null)
        where THandler : class, IFeedHandler<T>
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentException.ThrowIfNullOrEmpty(bucket);
        options ??= new();
        ArgumentNullException.ThrowIfNull(options.Prefix);
        DynamoLeases.CheckedTtl(options.LeaseTtl, nameof(options));
        // Its own saves would be changes, without end.
        if (options.LeaseBucket == bucket) throw new ArgumentException("a processor cannot follow its LeaseBucket", nameof(options));
        if (services.Any(service => service.ServiceType == typeof(ProcessorHealth) && name.Equals(service.ServiceKey)))
            throw new ArgumentException($"the feed processor {name} is registered twice", nameof(name));
        if (!DynamoSchema.DeclaredIn(services).Exists(declared => declared.Name == options.LeaseBucket))
            services.AddDynamoBucket(options.LeaseBucket, new BucketNeeds { Linearizable = true });

        services.TryAddScoped<THandler>();
        services.AddKeyedSingleton(name, (provider, _) =>
            new ProcessorHealth(SourceIn(provider).Client.Clock, bucket, name));
        services.AddHealthChecks().Add(new HealthCheckRegistration($"dynamo-feed-{name}", HealthIn, failureStatus: null, tags: null));
        // AddHostedService would keep only the first processor of each type.
        return services.AddSingleton<IHostedService>(provider => new Service<T>(new(
            SourceIn(provider), name, new ScopedHandler<T, THandler>(provider), options, HealthIn(provider),
            provider.GetRequiredService<ILoggerFactory>().CreateLogger("Dynamo.Client.Processors"))));

        ProcessorHealth HealthIn(IServiceProvider provider) => provider.GetRequiredKeyedService<ProcessorHealth>(name);

        DynamoBucket<T> SourceIn(IServiceProvider provider) => provider.GetKeyedService<DynamoBucket<T>>(bucket)
            ?? throw new InvalidOperationException(
                $"the feed processor {name} needs the bucket {bucket}: declare it by AddDynamoBucket with a codec of {typeof(T).Name}");
    }

    private sealed class Service<T>(FeedProcessor<T> processor) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => processor.RunAsync(stoppingToken);
    }

    private sealed class ScopedHandler<T, THandler>(IServiceProvider services) : IFeedHandler<T>
        where THandler : class, IFeedHandler<T>
    {
        public Task HandleAsync(IReadOnlyList<VersionedChange<T>> changes, DynamoLease lease, CancellationToken cancellation) =>
            InScopeAsync(handler => handler.HandleAsync(changes, lease, cancellation));

        public Task StartOverAsync(DynamoLease lease, CancellationToken cancellation) =>
            InScopeAsync(handler => handler.StartOverAsync(lease, cancellation));

        private async Task InScopeAsync(Func<THandler, Task> call)
        {
            var scope = services.CreateAsyncScope();
            await using var disposal = scope.ConfigureAwait(false);
            await call(scope.ServiceProvider.GetRequiredService<THandler>()).ConfigureAwait(false);
        }
    }
}
