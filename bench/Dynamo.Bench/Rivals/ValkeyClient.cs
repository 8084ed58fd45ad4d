using Dynamo.Bench.Load;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace Dynamo.Bench.Rivals;

/// <summary>Reads are multiplexed on one connection. A write waits for the sync of the primary and one replica.</summary>
internal sealed class ValkeyClient(int port, ConnectionMultiplexer reads, ValkeyWriter[] writers) : IStoreClient
{
    // While the writes of one connection wait for a replica, the primary syncs those of another.
    private const int Writers = 2;

    private readonly IDatabase _reads = reads.GetDatabase();

    private ValkeyWriter AnyWriter => writers[Random.Shared.Next(writers.Length)];

    public static async Task<IStoreClient> ConnectAsync(int port)
    {
        var reads = await ConnectionMultiplexer.ConnectAsync(ValkeyWriter.ConfigurationOf(port));
        var writers = await Task.WhenAll(
            Enumerable.Range(0, Writers).Select(_ => ValkeyWriter.ConnectAsync(port, replicas: 1)));
        return new ValkeyClient(port, reads, writers);
    }

    public Task InsertAsync(string key, byte[] value) => AnyWriter.SetAsync(key, value, "NX");

    public async Task<Replace> GetAsync(string key)
    {
        var read = (byte[]?)await _reads.StringGetAsync(key) ?? throw new MissingKeyException("valkey", key);
        return value => ReplaceAsync(key, value, read);
    }

    // This cache waits for the primary's sync, and for no replica.
    public void AddCache(IServiceCollection services) =>
        services.AddStackExchangeRedisCache(options => options.Configuration = ValkeyWriter.ConfigurationOf(port));

    public async ValueTask DisposeAsync()
    {
        await reads.DisposeAsync();
        foreach (var writer in writers) await writer.DisposeAsync();
    }

    private async Task ReplaceAsync(string key, byte[] value, byte[] read)
    {
        if (!await AnyWriter.SetAsync(key, value, "IFEQ", read)) throw new ChangedKeyException("valkey", key);
    }
}
