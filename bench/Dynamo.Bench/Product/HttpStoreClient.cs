using Dynamo.Bench.Load;

namespace Dynamo.Bench.Product;

/// <summary>The product over HTTP, with a request per key.</summary>
/// <param name="nodeOf">Chooses the node for each request. Null: a random node, as behind a load balancer.</param>
internal sealed class HttpStoreClient(IReadOnlyList<string> urls, Func<string, int>? nodeOf = null) : IStoreClient
{
    private readonly HttpKeys _keys = new(urls);

    public Task InsertAsync(string key, byte[] value) => _keys.PutAsync(NodeOf(key), key, value, context: null);

    public async Task<Replace> GetAsync(string key)
    {
        var read = await _keys.GetAsync(NodeOf(key), key);
        if (read.Versions == 0) throw new MissingKeyException("http", key);
        return value => _keys.PutAsync(NodeOf(key), key, value, read.Context);
    }

    public ValueTask DisposeAsync()
    {
        _keys.Dispose();
        return ValueTask.CompletedTask;
    }

    private int NodeOf(string key) => nodeOf?.Invoke(key) ?? Random.Shared.Next(urls.Count);
}
