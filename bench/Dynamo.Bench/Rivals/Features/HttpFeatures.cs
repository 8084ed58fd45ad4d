using System.Net.Http.Json;
using System.Text.Json.Nodes;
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
            "count" => _ => SendAsync(HttpMethod.Get, "readings/collections/k/total"),
            "sum" => _ => SendAsync(HttpMethod.Get, "readings/collections/k/total?sum=units"),
            "filter" => key => ReadPagesAsync($"readings/collections/k?limit=1000&where=kind%3Dk{key % 100}"),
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

    private string UrlOf(string path) => $"{urls[Random.Shared.Next(urls.Count)]}/buckets/{path}";

    private async Task ReadPagesAsync(string path)
    {
        for (var token = ""; token is not null;)
        {
            var page = await _http.GetFromJsonAsync<JsonObject>(UrlOf($"{path}&after={token}"));
            token = (string?)page!["next"];
        }
    }

    private async Task SendAsync(HttpMethod method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(method, UrlOf(path));
        if (body is not null)
        {
            request.Content = JsonContent.Create(body);
            await request.Content.LoadIntoBufferAsync();
        }
        using var response = await _http.SendAsync(request);
        response.EnsureSuccessStatusCode();
    }
}
