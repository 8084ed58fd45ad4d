using Dynamo.Bench.Load;
using Dynamo.Caching;
using Dynamo.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Dynamo.Bench.Product;

/// <summary>The product through its .NET client, which the caller owns.</summary>
internal sealed class DynamoStoreClient(DynamoClient client) : IStoreClient
{
    public Task InsertAsync(string key, byte[] value) => client.PutAsync(key, value, DynamoContext.None);

    public async Task<Replace> GetAsync(string key)
    {
        var got = await client.GetAsync(key);
        if (!got.IsFound) throw new MissingKeyException("dynamo", key);
        return value => client.PutAsync(key, value, got.Context);
    }

    public void AddCache(IServiceCollection services) =>
        services.AddSingleton<IDynamoClient>(client).AddDynamoCache("cache");

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
