using System.Net;
using Dynamo.Bench.Load;

namespace Dynamo.Bench.Product;

/// <summary>One HTTP/1.1 request per operation, spread over the nodes. A put is an overwrite.</summary>
internal sealed class HttpTarget(HttpClient[] nodes) : ITarget
{
    public static async Task<ITarget> ConnectAsync(string[] contacts)
    {
        var urls = await HttpKeys.UrlsOfAsync(contacts);
        var nodes = urls.Select(url => new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            BaseAddress = new Uri($"{url}/buckets/default/"),
        }).ToArray();
        return new HttpTarget(nodes);
    }

    public Task PutAsync(int key, byte[] value) => CheckAsync(
        nodes[key % nodes.Length].PutAsync($"keys/{Keys.NameOf(key)}?overwrite=true", new ByteArrayContent(value)));

    public Task GetAsync(int key) => CheckAsync(nodes[key % nodes.Length].GetAsync($"keys/{Keys.NameOf(key)}"));

    public ValueTask DisposeAsync()
    {
        foreach (var node in nodes) node.Dispose();
        return ValueTask.CompletedTask;
    }

    private static async Task CheckAsync(Task<HttpResponseMessage> request)
    {
        using var response = await request;
        if (response.StatusCode != HttpStatusCode.OK)
            throw new BenchException(await response.Content.ReadAsStringAsync());
    }
}
