using System.Net;
using System.Text.Json;
using Dynamo.Client.Admin;
using Dynamo.Core.Membership;

namespace Dynamo.Bench.Product;

/// <param name="Versions">0: the key has no value. More than 1: it has siblings.</param>
internal readonly record struct HttpRead(int Versions, string? Context);

/// <summary>Gets and puts in the default bucket over HTTP/1.1, at a node that the caller chooses.</summary>
internal sealed class HttpKeys(IReadOnlyList<string> urls) : IDisposable
{
    private const string ContextHeader = "X-Dynamo-Context";

    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false })
    {
        Timeout = TimeSpan.FromSeconds(30),
    };

    public int Nodes => urls.Count;

    /// <summary>Asks each node for its HTTP address.</summary>
    public static async Task<string[]> UrlsOfAsync(IEnumerable<string> contacts)
    {
        await using var admin = DynamoAdmin.Open();
        return await Task.WhenAll(contacts.Select(async contact =>
            (await admin.StatusAsync(NodeAddress.Parse(contact), TimeSpan.FromSeconds(30))).Http));
    }

    /// <exception cref="HttpRequestException">The request failed.</exception>
    public async Task<HttpRead> GetAsync(int node, string key)
    {
        using var response = await _http.GetAsync(UrlOf(node, key));
        var versions = response.StatusCode switch
        {
            HttpStatusCode.OK => 1,
            HttpStatusCode.NotFound => 0,
            HttpStatusCode.MultipleChoices => await CountSiblingsAsync(response),
            _ => throw await FailureOfAsync(response),
        };
        var context = response.Headers.TryGetValues(ContextHeader, out var values) ? values.First() : null;
        return new HttpRead(versions, context);
    }

    /// <exception cref="HttpRequestException">The request failed.</exception>
    public async Task PutAsync(int node, string key, byte[] value, string? context)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, UrlOf(node, key));
        request.Content = new ByteArrayContent(value);
        if (context is not null) request.Headers.Add(ContextHeader, context);
        using var response = await _http.SendAsync(request);
        if (!response.IsSuccessStatusCode) throw await FailureOfAsync(response);
    }

    public void Dispose() => _http.Dispose();

    private static async Task<int> CountSiblingsAsync(HttpResponseMessage response)
    {
        using var document = JsonDocument.Parse(await response.Content.ReadAsByteArrayAsync());
        return document.RootElement.GetProperty("values").GetArrayLength();
    }

    private static async Task<HttpRequestException> FailureOfAsync(HttpResponseMessage response) =>
        new($"HTTP {(int)response.StatusCode}: {await response.Content.ReadAsStringAsync()}");

    private string UrlOf(int node, string key) => $"{urls[node]}/buckets/default/keys/{key}";
}
