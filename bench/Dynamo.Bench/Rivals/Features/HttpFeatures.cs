using System.Net.Http.Json;
using static Dynamo.Bench.Rivals.FeatureRow;

namespace Dynamo.Bench.Rivals;

/// <summary>The features over HTTP/1.1, with each request to a random node.</summary>
/// <param name="loader">Loads the data through the .NET client.</param>
internal sealed class HttpFeatures(IReadOnlyList<string> urls, DynamoFeatures loader) : IFeatures
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    public async Task<Func<int, Task>?> PrepareAsync(string row)
    {
        Func<int, Task>? request = row switch
        {
            "overwrite" => key => SendAsync(HttpMethod.Put, $"plain/keys/k{key}?overwrite=true", new { a = 1 }),
            "counter" => key => SendAsync(HttpMethod.Post, $"counters/counters/k{key}", new { by = 1 }),
            "query" => key => SendAsync(HttpMethod.Get, $"items/collections/k?from={key % (Items - Page):d6}&limit={Page}"),
            "lookup" => key => SendAsync(HttpMethod.Get, $"people/indexes/mail?term=m{key % Terms}"),
            _ => null,
        };
        if (request is not null) await loader.PrepareAsync(row);
        return request;
    }

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return loader.DisposeAsync();
    }

    private async Task SendAsync(HttpMethod method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(method, $"{urls[Random.Shared.Next(urls.Count)]}/buckets/{path}");
        if (body is not null)
        {
            request.Content = JsonContent.Create(body);
            await request.Content.LoadIntoBufferAsync();
        }
        using var response = await _http.SendAsync(request);
        response.EnsureSuccessStatusCode();
    }
}
