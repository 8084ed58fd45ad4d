using Dynamo.Client;
using Dynamo.Core.Ring;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace Dynamo.Caching;

/// <summary>Registers the cache in a program's services.</summary>
public static class DynamoCacheServices
{
    /// <summary>Adds an <see cref="IDistributedCache"/> on the registered <see cref="IDynamoClient"/>.</summary>
    /// <param name="services">The program's services.</param>
    /// <param name="bucket">The bucket for the entries. Each application needs its own, with nothing else in it.</param>
    /// <param name="clientKey">The service key of a keyed client; null: the default client.</param>
    /// <exception cref="ArgumentException">The bucket name is invalid.</exception>
    public static IServiceCollection AddDynamoCache(
        this IServiceCollection services, string bucket, object? clientKey = null)
    {
        if (StorageKey.WhyNotBucket(bucket) is { } reason) throw new ArgumentException(reason, nameof(bucket));
        return services.AddSingleton<IDistributedCache>(provider => new DynamoCache(
            provider.ClientOf(clientKey), bucket, provider.GetService<TimeProvider>() ?? TimeProvider.System));
    }

    internal static IDynamoClient ClientOf(this IServiceProvider provider, object? key) => key is null
        ? provider.GetRequiredService<IDynamoClient>()
        : provider.GetRequiredKeyedService<IDynamoClient>(key);
}
