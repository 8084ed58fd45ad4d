using System.Net.Http.Json;

namespace Dynamo.Cluster.Tests;

/// <summary>The HTTP API of one running version of the shop in docs/learn/web-application.md.</summary>
internal sealed class ShopVersion(string address, bool isSecond) : IDisposable
{
    private readonly HttpClient _http = new() { BaseAddress = new($"http://{address}") };

    public string Address => address;

    /// <summary>It also finds users by name, and sorts those of a city by their last change.</summary>
    public bool IsSecond => isSecond;

    /// <summary>Whether it listens, and answers the probe with a success.</summary>
    public async Task<bool> AnswersAsync(string probe)
    {
        try
        {
            using var response = await _http.GetAsync(probe);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    public async Task RegisterAsync(string id, string name, string city)
    {
        using var response = await _http.PutAsync($"/users/{id}?name={name}&city={city}", content: null);
        Assert.Equal("\"registered\"", await response.Content.ReadAsStringAsync());
    }

    public async Task<string[]> FindAsync(string path) => (await _http.GetFromJsonAsync<string[]>(path))!;

    public void Dispose() => _http.Dispose();
}
