using System.Net.Sockets;
using System.Text.Json;

namespace Dynamo.Http.Tests;

/// <summary>An open feed stream. Its small receive buffer makes the node wait once the test stops reading.</summary>
internal sealed class FeedReader(HttpClient http, StreamReader lines) : IDisposable
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);

    public static async Task<Answered> SetAsync(HttpNode node, string bucket, string retention)
    {
        var body = JsonSerializer.Serialize(new { bucket, retention });
        var set = await node.SendAsync(
            "POST", "/admin/feed", new StringContent(body, null, "application/json"), ("Authorization", "Bearer ops"));
        Assert.True(set.Status == 200, set.Text);
        return set;
    }

    /// <summary>Returns once the first page has begun.</summary>
    public static async Task<FeedReader> OpenAsync(HttpNode node, string bucket, string query = "", string token = "app")
    {
        var http = new HttpClient(new SocketsHttpHandler { ConnectCallback = ConnectAsync, MaxResponseDrainSize = 0 });
        http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        return new(http, new StreamReader(await http.GetStreamAsync($"{node.Address}/buckets/{bucket}/changes?{query}")));
    }

    /// <summary>Skips to the next line that has the field, and returns its value.</summary>
    public async Task<JsonElement> NextAsync(string field)
    {
        using var limit = new CancellationTokenSource(Long);
        while (await lines.ReadLineAsync(limit.Token) is { } line)
            if (JsonElement.Parse(line).TryGetProperty(field, out var value)) return value;
        throw new InvalidOperationException($"the stream ended without {field}");
    }

    public Task SkipAsync(int characters) => lines.ReadBlockAsync(new char[characters]).AsTask().WaitAsync(Long);

    /// <exception cref="IOException">The node has cut the connection.</exception>
    public Task<string> RestAsync() => lines.ReadToEndAsync().WaitAsync(Long);

    public void Dispose()
    {
        lines.Dispose();
        http.Dispose();
    }

    private static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext to, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { ReceiveBufferSize = 16 << 10 };
        await socket.ConnectAsync(to.DnsEndPoint, cancellation);
        return new NetworkStream(socket, ownsSocket: true);
    }
}
