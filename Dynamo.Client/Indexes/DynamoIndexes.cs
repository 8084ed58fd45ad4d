using Dynamo.Client.Typed;
using Dynamo.Core.Indexes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Dynamo.Client.Indexes;

/// <summary>Makes indexes by C# functions, and opens those that the cluster keeps.</summary>
public static class DynamoIndexes
{
    private const int MaxNameLength = IndexGeneration.MaxNameLength;

    /// <summary>Declares an index of a bucket's keys and items. The bucket needs a feed.</summary>
    /// <param name="bucket">A bucket of a <see cref="DynamoClient"/>, and not of a session or a mock.</param>
    /// <param name="name">Unique among the bucket's indexes: 1 to 64 characters.</param>
    /// <param name="terms">The terms of a value. They must depend on the value alone. If it throws, lookups fail.</param>
    /// <param name="options">The version, and the interval of sweeps.</param>
    /// <typeparam name="T">The type of the values.</typeparam>
    /// <exception cref="ArgumentException">An argument is out of its range.</exception>
    public static DynamoIndex<T> Index<T>(
        this DynamoBucket<T> bucket, string name, Func<T, IEnumerable<IndexTerm>> terms, IndexOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(terms);
        options ??= new();
        if (name is not { Length: > 0 and <= MaxNameLength })
            throw new ArgumentException($"the name of an index must have 1 to {MaxNameLength} characters", nameof(name));
        if (options.SweepInterval is { TotalSeconds: < 1 } or { TotalDays: > 365 })
            throw new ArgumentException("SweepInterval must be from 1 second to 365 days", nameof(options));
        return new(ClientOf(bucket), new(bucket, name, terms, options), name, options);
    }

    /// <summary>
    /// Opens an index that was declared in the cluster. It sends no request, and may be called for each lookup.
    /// </summary>
    /// <exception cref="DynamoBadRequestException">A name is invalid.</exception>
    public static DeclaredIndex DeclaredIndex(this IDynamoClient client, string bucket, string name)
    {
        ArgumentNullException.ThrowIfNull(client);
        DeclaredLookup.CheckNames(bucket, name);
        return new(client, bucket, name);
    }

    /// <inheritdoc cref="DeclaredIndex(IDynamoClient, string, string)"/>
    /// <remarks>
    /// If the bucket is injected and declares this index, a lookup fails with the code no-index while the cluster's
    /// index of that name would give other results.
    /// </remarks>
    /// <typeparam name="T">The type of the values.</typeparam>
    public static DeclaredIndex<T> DeclaredIndex<T>(this DynamoBucket<T> bucket, string name)
    {
        var index = bucket.Client.DeclaredIndex(bucket.Name, name);
        if (bucket.Needs is null || !bucket.Needs.Indexes.TryGetValue(name, out var declaration))
            return new(bucket, index, expected: null);
        return new(bucket, index, new ExpectedIndex(bucket.Name, name, declaration, bucket.StoredNames));
    }

    /// <summary>
    /// Adds an index of the program's <see cref="DynamoBucket{T}"/>, for <c>[FromKeyedServices(name)]</c>, and a hosted
    /// service that keeps the index current.
    /// </summary>
    /// <inheritdoc cref="Index" path="/*[self::typeparam or self::param[@name!='bucket']]"/>
    public static IServiceCollection AddDynamoIndex<T>(
        this IServiceCollection services, string name, Func<T, IEnumerable<IndexTerm>> terms, IndexOptions? options = null) => services
        .AddKeyedSingleton(name, (provider, _) => provider.GetRequiredService<DynamoBucket<T>>().Index(name, terms, options))
        // AddHostedService would keep only the first index of each type.
        .AddSingleton<IHostedService>(provider => new Service<T>(provider.GetRequiredKeyedService<DynamoIndex<T>>(name)));

    private static DynamoClient ClientOf<T>(DynamoBucket<T> bucket) => bucket.Client.Undecorated
        ?? throw new ArgumentException(
            $"an index by a function needs a DynamoClient (got {bucket.Client.GetType().Name})", nameof(bucket));

    private sealed class Service<T>(DynamoIndex<T> index) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => index.RunAsync(stoppingToken);
    }
}
