using System.Collections.Concurrent;
using Dynamo.Bench.Large;
using Dynamo.Bench.Load;
using Dynamo.Bench.Product;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace Dynamo.Bench.Rivals;

/// <summary>A column of `rivals`: a cluster, its client, and the requests that are measured.</summary>
internal sealed class Contender : IAsyncDisposable
{
    /// <summary>The product's names in `--systems`.</summary>
    public const string Dotnet = "dynamo", Http = "http";

    private const int Sessions = 20_000;

    // The default of ASP.NET Core's session state.
    private static readonly DistributedCacheEntryOptions SessionExpiry = new()
    {
        SlidingExpiration = TimeSpan.FromMinutes(20),
    };

    private readonly ConcurrentDictionary<string, bool> _busyKeys = new();
    private readonly IStoreClient _client;
    private readonly ServiceProvider _services;
    private readonly IDistributedCache? _cache;
    private int _lastKey;
    private int _lastSession;

    private Contender(string title, LoadedSystem system, IStoreClient client)
    {
        Title = title;
        System = system;
        _client = client;
        _lastKey = system.Data.Keys;
        var services = new ServiceCollection();
        client.AddCache(services);
        _services = services.BuildServiceProvider();
        _cache = _services.GetService<IDistributedCache>();
    }

    public static IReadOnlyList<string> Names { get; } = [Dotnet, Http, .. Rival.All.Select(rival => rival.Name)];

    public string Title { get; }

    public LoadedSystem System { get; }

    /// <summary>Null: the system has none of the feature rows.</summary>
    public IFeatures? Features { get; private init; }

    /// <summary>Null: the system has none of the bulk rows.</summary>
    public IBulkJobs? BulkJobs { get; private init; }

    public bool HasCache => _cache is not null;

    private IDistributedCache Cache => _cache ?? throw new InvalidOperationException($"{Title} has no cache");

    public static async Task<Contender> StartAsync(string name, Build build, DataSet data, CancellationToken cancellation)
    {
        var rival = Rival.Find(name);
        var system = await LoadedSystem.StartAsync(rival?.Name ?? $"{name}-durable", build, data, cancellation);
        try
        {
            var addresses = system.Nodes.Addresses;
            if (rival is not null)
            {
                var client = await rival.ConnectAsync([.. addresses.Select(int.Parse)]);
                if (client is not PostgresClient postgres) return new(rival.Title, system, client);
                return new(rival.Title, system, client)
                {
                    Features = new PostgresFeatures(postgres, build.MemoryMiB),
                    BulkJobs = new PostgresBulkJobs(postgres, addresses[0], data),
                };
            }
            var product = $"AkkaDynamo {build.Label}".TrimEnd();
            if (name != Http)
            {
                return new($"{product}, .NET client", system, new DynamoStoreClient(system.Dynamo))
                {
                    Features = new DynamoFeatures(system),
                    BulkJobs = new DynamoBulkJobs(system, cancellation),
                };
            }
            var urls = await HttpKeys.UrlsOfAsync(addresses);
            return new($"{product}, HTTP", system, new HttpStoreClient(urls)) { Features = new HttpFeatures(urls, new(system)) };
        }
        catch
        {
            await system.DisposeAsync();
            throw;
        }
    }

    /// <summary>Loads the data set, which is not measured. The product always gets it through the .NET client.</summary>
    public async Task LoadAsync()
    {
        var data = System.Data;
        if (System.IsProduct) await System.LoadAsync(data.Keys);
        else await System.LoadAsync(data.Keys, key => _client.InsertAsync(key, data.NextValue()));
    }

    public async Task LoadSessionsAsync()
    {
        // The first call is alone, because it may create a table.
        await SetSessionAsync(SessionOf(0));
        await System.ForEachNumberAsync(1, Sessions, number => SetSessionAsync(SessionOf(number)));
    }

    public Task GetAsync(string key) => _client.GetAsync(key);

    /// <summary>Inserts a key that is not in the data set.</summary>
    public Task InsertAsync() =>
        _client.InsertAsync(DataSet.KeyOf(Interlocked.Increment(ref _lastKey)), System.Data.NextValue());

    /// <summary>Reads and replaces a key, or a random other one if that key has a writer already.</summary>
    public async Task UpdateAsync(string key)
    {
        // Two writers of one key would cost some systems a retry, and others a sibling.
        while (!_busyKeys.TryAdd(key, true)) key = DataSet.KeyOf(Random.Shared.Next(System.Keys));
        try
        {
            var replace = await _client.GetAsync(key);
            await replace(System.Data.NextValue());
        }
        finally
        {
            _busyKeys.TryRemove(key, out _);
        }
    }

    /// <summary>Loads and saves the next session, as a web request does that changes it.</summary>
    public async Task UseSessionAsync()
    {
        var session = SessionOf(Interlocked.Increment(ref _lastSession) % Sessions);
        if (await Cache.GetAsync(session) is null) throw new MissingKeyException(Title, session);
        await SetSessionAsync(session);
    }

    public async ValueTask DisposeAsync()
    {
        // A client may wait for its nodes when it closes.
        System.Nodes.Resume();
        try
        {
            await _services.DisposeAsync();
            if (Features is not null) await Features.DisposeAsync();
            if (BulkJobs is not null) await BulkJobs.DisposeAsync();
            await _client.DisposeAsync();
        }
        finally
        {
            await System.DisposeAsync();
        }
    }

    private static string SessionOf(int number) => $"session-{number}";

    private Task SetSessionAsync(string session) => Cache.SetAsync(session, System.Data.NextValue(), SessionExpiry);
}
