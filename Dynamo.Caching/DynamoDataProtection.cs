using Dynamo.Client;
using Dynamo.Core.Ring;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;

namespace Dynamo.Caching;

/// <summary>Shares ASP.NET Core's Data Protection keys between the instances of an application.</summary>
public static class DynamoDataProtection
{
    /// <summary>Stores the keys with the registered <see cref="IDynamoClient"/>. This does not encrypt them.</summary>
    /// <param name="builder">The result of <c>AddDataProtection</c>.</param>
    /// <param name="bucket">
    /// The bucket for the keys. Its TTL does not apply to them. Each application needs its own: two that share a bucket
    /// can accept each other's cookies.
    /// </param>
    /// <param name="clientKey">The service key of a keyed client; null: the default client.</param>
    /// <exception cref="ArgumentException">The bucket name is invalid.</exception>
    public static IDataProtectionBuilder PersistKeysToDynamo(
        this IDataProtectionBuilder builder, string bucket, object? clientKey = null)
    {
        if (StorageKey.WhyNotBucket(bucket) is { } reason) throw new ArgumentException(reason, nameof(bucket));
        builder.Services.AddOptions<KeyManagementOptions>().Configure<IServiceProvider>((options, provider) =>
            options.XmlRepository = new DynamoKeyRepository(provider.ClientOf(clientKey), new("keys", bucket)));
        return builder;
    }
}
