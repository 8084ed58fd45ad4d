using Dynamo.Core.Indexes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Dynamo.Client.Indexes;

/// <summary>Health checks that fail while an index cannot serve lookups, and are degraded while it is behind.</summary>
public static class IndexHealthChecks
{
    /// <summary>Adds the check "dynamo-index-BUCKET-NAME" of a declared index, through the program's client.</summary>
    /// <remarks>It also fails while the injected typed bucket refuses lookups, because it declares another index.</remarks>
    /// <param name="checks">The program's health checks.</param>
    /// <param name="bucket">The bucket's name.</param>
    /// <param name="name">The index's name.</param>
    /// <param name="failureStatus">What a missing or building index means for the program; null: unhealthy.</param>
    public static IHealthChecksBuilder AddDynamoDeclaredIndex(
        this IHealthChecksBuilder checks, string bucket, string name, HealthStatus? failureStatus = null) => checks.Add(new(
            $"dynamo-index-{bucket}-{name}",
            provider => new Check(
                DynamoClientServices.ClientIn(provider).DeclaredIndex(bucket, name).StatusAsync,
                () => WhyLookupsAreRefused(provider, bucket, name)),
            failureStatus, tags: null));

    /// <summary>
    /// Adds the check "dynamo-index-TYPE-NAME" of an index from <see cref="DynamoIndexes.AddDynamoIndex"/>.
    /// </summary>
    /// <inheritdoc cref="AddDynamoDeclaredIndex" path="/param[@name!='bucket']"/>
    /// <typeparam name="T">The type of the values.</typeparam>
    public static IHealthChecksBuilder AddDynamoIndex<T>(
        this IHealthChecksBuilder checks, string name, HealthStatus? failureStatus = null) => checks.Add(new(
            $"dynamo-index-{typeof(T).Name}-{name}",
            provider => new Check(provider.GetRequiredKeyedService<DynamoIndex<T>>(name).StatusAsync), failureStatus,
            tags: null));

    /// <returns>Why the injected typed bucket refuses lookups in the index; null: no such reason is known.</returns>
    private static string? WhyLookupsAreRefused(IServiceProvider provider, string bucket, string name)
    {
        var expected = provider.GetServices<ExpectedIndex>().FirstOrDefault(index => index.Bucket == bucket && index.Name == name);
        if (expected is null || DynamoClientServices.RealClientIn(provider)?.KnownDirectory is not { } cluster) return null;
        return IndexGeneration.Of(cluster.State, bucket, name).Declaration is { } actual ? expected.WhyRefused(actual) : null;
    }

    private sealed class Check(Func<CancellationToken, Task<IndexStatus>> read, Func<string?>? whyRefused = null)
        : IHealthCheck
    {
        public async Task<HealthCheckResult> CheckHealthAsync(
            HealthCheckContext context, CancellationToken cancellationToken = default)
        {
            var status = await DynamoResult.OfAsync(read(cancellationToken)).ConfigureAwait(false);
            if (whyRefused?.Invoke() is { } reason) return new(context.Registration.FailureStatus, reason);
            var health = status.Value?.State switch
            {
                IndexState.Current => HealthStatus.Healthy,
                IndexState.Behind => HealthStatus.Degraded,
                _ => context.Registration.FailureStatus,
            };
            return new(health, status.Error?.Message ?? $"{status.Value}", status.Error);
        }
    }
}
