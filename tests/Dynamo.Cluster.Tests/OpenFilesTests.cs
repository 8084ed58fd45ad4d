using System.Net;
using System.Net.Sockets;
using Dynamo.Tests.Support;

namespace Dynamo.Cluster.Tests;

[Collection(Crowd.Nodes)]
public sealed class OpenFilesTests : IDisposable
{
    private const int MaxFiles = 800;
    private readonly Cli _shell = new();
    private readonly HostProcess _node = new();
    private readonly List<TcpClient> _idle = [];

    public void Dispose()
    {
        _idle.ForEach(client => client.Dispose());
        _node.Dispose();
        _shell.Dispose();
    }

    [LinuxFact]
    public async Task Idle_connections_leave_descriptors_for_the_store_and_the_runtime()
    {
        var endpoint = new IPEndPoint(IPAddress.Loopback, Cli.FreePorts(1));
        await _node.StartAsync($"dynamo.http.port = {endpoint.Port}");
        Assert.Equal(0, (await _shell.PasteAsync($"prlimit --pid {_node.Process.Id} --nofile={MaxFiles}")).Status);
        using var http = new HttpClient { BaseAddress = new Uri($"http://{endpoint}") };
        await http.GetStringAsync("/health/live");

        await FillAsync(endpoint);
        await FillAsync(IPEndPoint.Parse(_node.Address));

        Assert.Contains("dynamo_", await http.GetStringAsync("/metrics"), StringComparison.Ordinal);
        using var value = new StringContent("apple");
        using var put = await http.PutAsync("/buckets/default/keys/cart", value);
        Assert.Equal(HttpStatusCode.OK, put.StatusCode);

        _idle.ForEach(client => client.Dispose());
        await using var dynamo = await _node.ConnectAsync();
        Assert.Single((await dynamo.GetAsync("cart")).Values);
    }

    [LinuxFact]
    public async Task The_first_put_get_and_scrape_need_no_descriptor_for_an_assembly()
    {
        var port = Cli.FreePorts(1);
        await _node.StartAsync($"dynamo.http.port = {port}");
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        await http.GetStringAsync("/health/live");
        var loaded = Assemblies();

        using var value = new StringContent("apple");
        (await http.PutAsync("/buckets/default/keys/cart", value)).EnsureSuccessStatusCode().Dispose();
        await http.GetStringAsync("/buckets/default/keys/cart");
        await http.GetStringAsync("/metrics");

        Assert.Empty(Assemblies().Except(loaded));

        string[] Assemblies() =>
        [
            .. File.ReadLines($"/proc/{_node.Process.Id}/maps").Select(line => line.Split('/')[^1])
                .Where(file => file.EndsWith(".dll", StringComparison.Ordinal)),
        ];
    }

    private async Task FillAsync(IPEndPoint endpoint)
    {
        for (var i = 0; i < MaxFiles; i++)
        {
            _idle.Add(new TcpClient(endpoint.AddressFamily));
            await _idle[^1].ConnectAsync(endpoint);
        }
        await _node.AwaitLineAsync($"refusing connections to {endpoint}: 75% of the {MaxFiles} file descriptors");
    }
}
