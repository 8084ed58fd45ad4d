using System.Diagnostics.CodeAnalysis;
using Dynamo.Client.Indexes;
using Dynamo.Client.Typed;
using Dynamo.Core.Buckets;
using Dynamo.Core.Indexes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Dynamo.Client.Schema;

/// <summary>Declares the buckets that a program uses through its client. See docs/use/aspnet.md.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in their required parameters.")]
public static class DynamoSchema
{
    /// <summary>The name of the health check that the first declaration adds.</summary>
    public const string HealthCheckName = "dynamo-schema";

    /// <summary>
    /// Declares a bucket, and adds a singleton <see cref="DynamoBucket{T}"/> on the program's
    /// <see cref="IDynamoClient"/>. If several buckets have one type, inject them with
    /// <c>[FromKeyedServices(name)]</c>.
    /// </summary>
    /// <remarks>
    /// This changes nothing in the cluster. The log and a health check name each need that is not met.
    /// </remarks>
    /// <param name="services">The program's services.</param>
    /// <param name="name">The bucket's name.</param>
    /// <param name="codec">Turns values into bytes, and back; see <see cref="DynamoCodec"/>.</param>
    /// <param name="needs">The options that the program relies on; null: none.</param>
    /// <param name="resolver">
    /// Makes one value of siblings. Null: a read of differing siblings fails, and the log warns once if the bucket keeps
    /// siblings. <see cref="ConflictResolver.Refuse"/> fails such reads without the warning.
    /// </param>
    /// <typeparam name="T">The type of the values.</typeparam>
    /// <exception cref="ArgumentException">
    /// The name or a need is invalid, the bucket is declared already, or its typed bucket would replace a service.
    /// </exception>
    public static IServiceCollection AddDynamoBucket<T>(
        this IServiceCollection services, string name, IDynamoCodec<T> codec, BucketNeeds? needs = null,
        IConflictResolver<T>? resolver = null)
    {
        ArgumentNullException.ThrowIfNull(codec);
        Declare(services, name, needs ?? new(), typeof(T), StoredNames.Of(codec), lacksResolver: resolver is null);
        RefuseToReplace<T>(services, name);
        services.AddKeyedSingleton(name, (provider, _) =>
        {
            var client = provider.GetService<IDynamoClient>() ?? provider.GetRequiredService<DynamoClient>();
            var bucket = client.Bucket(name, codec, resolver);
            return needs is null ? bucket : bucket.Requiring(needs);
        });
        if (needs is { Linearizable: true } or { Conflicts: ConflictMode.Siblings })
            RefuseDisplacement<T>(services, name, keyed: services[^1]);
        return services.AddSingleton(OnlyBucketOf<T>);
    }

    /// <summary>Declares a bucket that the program uses without a typed bucket, such as one of data types.</summary>
    /// <remarks>
    /// Requests for the bucket stay as the program makes them: set <see cref="RequestSettings.RequireLinearizable"/> in
    /// each.
    /// </remarks>
    /// <inheritdoc cref="AddDynamoBucket{T}" path="/*[self::exception or self::param[@name!='codec' and @name!='resolver']]"/>
    public static IServiceCollection AddDynamoBucket(this IServiceCollection services, string name, BucketNeeds needs)
    {
        ArgumentNullException.ThrowIfNull(needs);
        Declare(services, name, needs, valueType: null, storedNames: null, lacksResolver: false);
        return services;
    }

    /// <summary>
    /// Sets each option of the declared buckets that is known never to have been set, and lengthens the hour of feed
    /// that an index has turned on. It drops and rebuilds nothing, and in a linked cluster or while a member is absent
    /// it only reports. Call it in development, in tests, or in one deployment job with the right to administer.
    /// </summary>
    /// <remarks>
    /// After a disaster, restore first. Otherwise an empty linearizable bucket grants names that are taken.
    /// </remarks>
    /// <param name="services">The program's services. The host need not be started.</param>
    /// <param name="cancellation">Cancels the wait. A step that has begun may still take effect.</param>
    /// <returns>The differences at its end, each with its reason. Empty: the cluster meets all needs.</returns>
    /// <exception cref="DynamoUnavailableException">No node responds.</exception>
    /// <exception cref="InvalidOperationException">No <see cref="DynamoClient"/> is registered.</exception>
    public static Task<IReadOnlyList<BucketDifference>> SetUpDynamoBucketsAsync(
        this IServiceProvider services, CancellationToken cancellation = default)
    {
        var client = DynamoClientServices.RealClientIn(services)
            ?? throw new InvalidOperationException("no DynamoClient is registered: call services.AddDynamoClient");
        return new SchemaSetUp(client, LoggerIn(services), cancellation)
            .RunAsync([.. services.GetServices<DeclaredBucket>()]);
    }

    internal static List<DeclaredBucket> DeclaredIn(IServiceCollection services) =>
    [
        .. services.Where(service => service.ServiceType == typeof(DeclaredBucket))
            .Select(service => (DeclaredBucket)service.ImplementationInstance!),
    ];

    private static void Declare(
        IServiceCollection services, string name, BucketNeeds needs, Type? valueType, StoredNames? storedNames,
        bool lacksResolver)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (needs.WhyInvalid(name) is { } reason)
            throw new ArgumentException($"bucket {name}: {reason}", nameof(needs));
        var declared = DeclaredIn(services);
        // A second typed bucket would replace the first, and with it the requirement of a linearizable bucket.
        if (declared.Exists(bucket => bucket.Name == name))
            throw new ArgumentException($"bucket {name} is declared twice", nameof(name));
        services.AddSingleton(new DeclaredBucket(name, needs, valueType, storedNames) { LacksResolver = lacksResolver });
        foreach (var (index, declaration) in needs.Indexes.Where(_ => valueType is not null))
            services.AddSingleton(new ExpectedIndex(name, index, declaration, storedNames));
        if (declared.Count > 0) return;
        services.AddSingleton(provider =>
            new SchemaCheck(
                [.. provider.GetServices<DeclaredBucket>()], () => DynamoClientServices.RealClientIn(provider),
                LoggerIn(provider)));
        services.AddHostedService(provider => provider.GetRequiredService<SchemaCheck>());
        services.AddHealthChecks().AddCheck<SchemaCheck>(HealthCheckName);
    }

    // The users of that service would silently read and write the declared bucket.
    private static void RefuseToReplace<T>(IServiceCollection services, string name)
    {
        if (!Rivals<T>(services, name).Any()) return;
        throw new ArgumentException(
            $"bucket {name} would replace the DynamoBucket<{typeof(T).Name}> that is registered already: "
            + "remove that registration, declare its bucket too, or give it a service key of its own",
            nameof(name));
    }

    private static IEnumerable<ServiceDescriptor> Rivals<T>(IServiceCollection services, string name)
    {
        Func<IServiceProvider, object> ofDeclaration = OnlyBucketOf<T>;
        return services.Where(service => service.ServiceType == typeof(DynamoBucket<T>) && (service.IsKeyedService
            ? name.Equals(service.ServiceKey as string, StringComparison.Ordinal)
            : service.ImplementationFactory?.Method != ofDeclaration.Method));
    }

    // A later registration would be injected in place of the declared bucket, and would write without its requirement.
    private static void RefuseDisplacement<T>(IServiceCollection services, string name, ServiceDescriptor keyed)
    {
        services.AddOptions<BucketNeeds>(name).ValidateOnStart().Validate(
            _ => Rivals<T>(services, name).All(service => service == keyed),
            $"another DynamoBucket<{typeof(T).Name}> is registered in place of the declared bucket {name}: "
            + "remove that registration, declare its bucket too, or give it a service key of its own");
    }

    // The container would pick the last one, and a claim might go to another bucket than its author meant.
    private static DynamoBucket<T> OnlyBucketOf<T>(IServiceProvider provider)
    {
        var names = provider.GetServices<DeclaredBucket>().Where(bucket => bucket.ValueType == typeof(T))
            .Select(bucket => bucket.Name).ToList();
        return names is [var only] ? provider.GetRequiredKeyedService<DynamoBucket<T>>(only)
            : throw new InvalidOperationException(
                $"the buckets {string.Join(", ", names)} all hold {typeof(T).Name}: "
                + $"choose one by [FromKeyedServices(\"{names[0]}\")]");
    }

    private static ILogger LoggerIn(IServiceProvider provider) =>
        (provider.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance).CreateLogger("Dynamo.Client.Schema");
}
