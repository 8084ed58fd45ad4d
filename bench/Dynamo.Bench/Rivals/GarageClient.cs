using System.Net;
using Dynamo.Bench.Load;

namespace Dynamo.Bench.Rivals;

/// <summary>Garage's K2V API over HTTP/1.1, with a request per key to a random node.</summary>
internal sealed class GarageClient(IReadOnlyList<int> ports) : IStoreClient
{
    public const string Bucket = "bench";
    private const string TokenHeader = "X-Garage-Causality-Token";

    private readonly GarageSigner _signer = new();

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false })
    {
        Timeout = TimeSpan.FromSeconds(30),
    };

    public Task InsertAsync(string key, byte[] value) => PutAsync(key, value, token: null);

    public async Task<Replace> GetAsync(string key)
    {
        using var request = RequestOf(HttpMethod.Get, key);
        // A single value comes as bytes, and siblings come as JSON.
        request.Headers.TryAddWithoutValidation("Accept", "application/octet-stream, application/json");
        using var response = await _http.SendAsync(request);
        if (response.StatusCode == HttpStatusCode.NotFound) throw new MissingKeyException("garage", key);
        await CheckAsync(response);
        var token = response.Headers.GetValues(TokenHeader).First();
        return value => PutAsync(key, value, token);
    }

    public ValueTask DisposeAsync()
    {
        _http.Dispose();
        return ValueTask.CompletedTask;
    }

    private static async Task CheckAsync(HttpResponseMessage response)
    {
        if (response.IsSuccessStatusCode) return;
        var problem = await response.Content.ReadAsStringAsync();
        throw new HttpRequestException($"Garage: HTTP {(int)response.StatusCode}: {problem.ReplaceLineEndings(" ")}");
    }

    private async Task PutAsync(string key, byte[] value, string? token)
    {
        using var request = RequestOf(HttpMethod.Put, key);
        request.Content = new ByteArrayContent(value);
        if (token is not null) request.Headers.Add(TokenHeader, token);
        using var response = await _http.SendAsync(request);
        await CheckAsync(response);
    }

    private HttpRequestMessage RequestOf(HttpMethod method, string key)
    {
        var port = ports[Random.Shared.Next(ports.Count)];
        var url = new Uri($"http://127.0.0.1:{port}/{Bucket}/{key}?sort_key=a");
        var request = new HttpRequestMessage(method, url);
        _signer.Sign(request, url);
        return request;
    }
}
