using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Dynamo.Http.Tests;

/// <summary>A node whose only regular connection is held by an idle client.</summary>
public sealed class ConnectionLimitTests : IAsyncLifetime
{
    private const int Reserve = 64;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private readonly HttpNode _node = new("dynamo.http.max-connections = 1");
    private readonly List<TcpClient> _connections = [];

    // The node's own client keeps its connection.
    public Task InitializeAsync() => _node.InitializeAsync();

    public Task DisposeAsync()
    {
        _connections.ForEach(connection => connection.Dispose());
        return _node.DisposeAsync();
    }

    [Theory]
    [InlineData("/health/live")]
    [InlineData("/health/ready")]
    [InlineData("/metrics")]
    public async Task A_probe_is_served_once_and_its_connection_is_closed(string path)
    {
        var responses = await SendAsync(path, path);

        Assert.StartsWith("HTTP/1.1 200", responses, StringComparison.Ordinal);
        Assert.Equal(0, responses.LastIndexOf("HTTP/1.1 200", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Another_request_is_refused_with_the_setting_and_counted()
    {
        var response = await SendAsync("/buckets/b/keys/k");

        Assert.StartsWith("HTTP/1.1 503", response, StringComparison.Ordinal);
        Assert.Contains("dynamo.http.max-connections", response, StringComparison.Ordinal);
        Assert.Contains("\"mayHaveTakenEffect\":false", response, StringComparison.Ordinal);
        using var limit = new CancellationTokenSource(Limit);
        while (await RefusalsAsync() == 0) limit.Token.ThrowIfCancellationRequested();
    }

    [Fact]
    public async Task Silent_connections_do_not_keep_a_probe_out()
    {
        for (var i = 0; i < 2 * Reserve; i++) await ConnectAsync();

        Assert.StartsWith("HTTP/1.1 200", await SendAsync("/health/live"), StringComparison.Ordinal);
        Assert.Equal(404, (await _node.GetAsync("/buckets/b/keys/k")).Status);
    }

    private async Task<double> RefusalsAsync()
    {
        var lines = (await _node.GetAsync("/metrics")).Text.Split('\n');
        var line = lines.Single(text => text.StartsWith("dynamo_http_connections_refused_total", StringComparison.Ordinal));
        return double.Parse(line[(line.IndexOf('}') + 2)..].Split(' ')[0], CultureInfo.InvariantCulture);
    }

    private async Task<Stream> ConnectAsync()
    {
        _connections.Add(new TcpClient());
        await _connections[^1].ConnectAsync(IPAddress.Loopback, new Uri(_node.Address).Port);
        return _connections[^1].GetStream();
    }

    /// <returns>All that the node sends before it closes a new connection.</returns>
    private async Task<string> SendAsync(params string[] paths)
    {
        var stream = await ConnectAsync();
        await stream.WriteAsync(Encoding.ASCII.GetBytes(string.Concat(paths.Select(p => $"GET {p} HTTP/1.1\r\nHost: localhost\r\n\r\n"))));
        using var reader = new StreamReader(stream);
        return await reader.ReadToEndAsync().WaitAsync(Limit);
    }
}
