using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Akka.Actor;
using Dynamo.Client;
using Dynamo.Remoting;

namespace Dynamo.Http.Tests;

/// <summary>A node whose budget for requests in flight is 16 MiB, among slow clients.</summary>
[Trait("Level", "Gate")]
public sealed class MemoryTests : IAsyncLifetime, IDisposable
{
    private const int ValueBytes = 1_000_000;
    private const string Large = "/buckets/large/keys/k";
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);
    private static readonly string Value = new('v', ValueBytes);
    private readonly List<IDisposable> _open = [];
    private readonly TcpListener _relay = new(IPAddress.Loopback, 0);
    private readonly int _port;
    private readonly HttpNode _node;

    public MemoryTests()
    {
        using (var free = new TcpListener(IPAddress.Loopback, 0))
        {
            free.Start();
            _relay.Start();
            _port = ((IPEndPoint)free.LocalEndpoint).Port;
        }
        _node = new HttpNode($$"""
            dynamo { memory = 128MiB, limits.value-bytes = 1MiB }
            akka.remote.dot-netty.tcp { port = {{_port}}, public-port = {{((IPEndPoint)_relay.LocalEndpoint).Port}} }
            """);
    }

    private InFlightBudget Budget => InFlightBudget.Of(_node.Actors);

    public async Task InitializeAsync()
    {
        await _node.InitializeAsync();
        Assert.Equal(200, (await _node.PutAsync(Large, Value)).Status);
    }

    public Task DisposeAsync()
    {
        Dispose();
        return _node.DisposeAsync();
    }

    public void Dispose()
    {
        _open.ForEach(socket => socket.Dispose());
        _relay.Dispose();
    }

    [Fact]
    public async Task Stalled_uploads_and_downloads_stay_within_the_budget_and_make_way_for_others()
    {
        var batch = JsonSerializer.Serialize(new { keys = Enumerable.Repeat("k", 200) });
        for (var i = 0; i < 4; i++)
        {
            await SendAsync(
                $"POST /buckets/large/batch-get HTTP/1.1\r\nContent-Type: application/json\r\nContent-Length: {batch.Length}", batch);
            await SendAsync($"PUT {Large}{i} HTTP/1.1\r\nContent-Length: {ValueBytes}", "v");
        }
        Until(() => Budget.Used > (Budget.Limit / 2) - (2 * ValueBytes));

        Assert.Equal(200, (await _node.GetAsync("/health/ready")).Status);
        Assert.Equal(200, (await _node.PutAsync("/buckets/small/keys/k", "v")).Status);
        Assert.InRange(Budget.Used, 1, Budget.Limit);
        Assert.Equal(200, (await _node.PutAsync($"{Large}-new", Value)).Status);
        Assert.Equal(Value, (await _node.GetAsync(Large)).Text);

        Dispose();
        Until(() => Budget.Used == 0);
    }

    [Fact]
    public async Task A_stalled_upload_that_is_evicted_gets_429()
    {
        var uploads = new List<Task<string?>>();
        for (var i = 0; i < 10; i++)
            uploads.Add((await SendAsync($"PUT {Large}{i} HTTP/1.1\r\nContent-Length: {ValueBytes}", "v")).ReadLineAsync());

        Assert.Equal("HTTP/1.1 429 Too Many Requests", await await Task.WhenAny(uploads).WaitAsync(Long));
        Assert.NotEqual(0, Budget.Evicted);
    }

    [Fact]
    public async Task A_full_budget_refuses_all_but_health_checks()
    {
        using (var lease = Budget.Open())
        {
            lease.Add(Budget.Limit);
            foreach (var path in new[] { Large, "/buckets", "/admin/status", "/" })
                HttpNode.AssertProblem(await _node.GetAsync(path), 429, "dynamo.memory");
            Assert.Equal(200, (await _node.GetAsync("/health/ready")).Status);
        }
        Assert.Contains("dynamo_memory_in_flight_bytes", (await _node.GetAsync("/metrics")).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_batch_whose_values_are_far_larger_than_expected_is_whole()
    {
        await _node.PutAsync("/buckets/large/keys/small", "s");
        string[] keys = [.. Enumerable.Repeat("small", 100), .. Enumerable.Repeat("k", 30), "small"];

        var got = await _node.PostAsync("/buckets/large/batch-get", JsonSerializer.Serialize(new { keys }));

        Assert.Equal(
            keys.Select(key => key == "k" ? ValueBytes : 1),
            got.Json.GetProperty("results").EnumerateArray().Select(result => result.GetProperty("values")[0].GetString()!.Length));
        Until(() => Budget.Used == 0);
    }

    [Theory]
    [InlineData("PUT", "keys")]
    [InlineData("POST", "registers")]
    public async Task A_page_of_large_items_is_short_and_waits_for_room(string method, string route)
    {
        const string query = "/buckets/large/collections/c";
        foreach (var sort in "abcd")
        {
            var body = new StringContent($$"""{"value":"{{Value}}"}""", Encoding.UTF8, "application/json");
            Assert.Equal(200, (await _node.SendAsync(method, $"/buckets/large/{route}/c?sort={sort}", body)).Status);
        }
        Until(() => Budget.Used == 0);
        Task<Answered> reading;
        using (var lease = Budget.Open())
        {
            lease.Add(Budget.Limit - ValueBytes);
            reading = _node.GetAsync(query);
            Until(() => Budget.Used > lease.Bytes);
            Assert.False(reading.IsCompleted);
        }
        var page = (await reading).Json;
        Assert.InRange(page.GetProperty("items").GetArrayLength(), 1, 2);
        Assert.True(page.TryGetProperty("next", out _));
        Until(() => Budget.Used == 0);
    }

    [Fact]
    public async Task The_gets_of_a_client_that_does_not_read_wait_until_it_does()
    {
        using var reading = new SemaphoreSlim(1);
        _ = RelayAsync(reading);
        await using var client = await DynamoClient.ConnectAsync(
            DynamoClientOptions.Parse($"{_relay.LocalEndpoint}") with { Timeout = 2 * Long, AttemptTimeout = 2 * Long });
        // Raises the client's limit of requests in flight.
        await Task.WhenAll(Enumerable.Range(0, 1000).Select(i => client.GetAsync($"{i}")));

        await reading.WaitAsync();
        var gets = Enumerable.Range(0, 60).Select(_ => client.GetAsync(new DynamoKey("k", "large"))).ToArray();
        var marker = client.PutAsync(new DynamoKey("k", "marker"), new byte[ValueBytes], DynamoContext.None);
        for (var limit = DateTime.UtcNow + Long; (await _node.GetAsync("/buckets/marker/keys/k")).Status != 200;)
            Assert.True(DateTime.UtcNow < limit, "the put behind the gets does not arrive");
        Until(() => Budget.Used > ValueBytes);
        Assert.InRange(Budget.Used, ValueBytes, Budget.Limit / 2);

        reading.Release();
        Assert.All(await Task.WhenAll(gets), got => Assert.Equal(ValueBytes, got.Values.Single().Length));
        await marker;
        Until(() => Budget.Used == 0);
    }

    [Fact]
    public async Task Large_puts_count_while_they_wait_for_the_coordinator()
    {
        using var reading = new SemaphoreSlim(1);
        _ = RelayAsync(reading);
        await using var client = await DynamoClient.ConnectAsync(
            DynamoClientOptions.Parse($"{_relay.LocalEndpoint}") with { Timeout = 2 * Long, AttemptTimeout = 2 * Long });
        // Raises the client's limit of requests in flight.
        await Task.WhenAll(Enumerable.Range(0, 1000).Select(i => client.GetAsync($"{i}")));
        var coordinator = (IInternalActorRef)await _node.Actors.ActorSelection("/user/dynamo/coordinator-n1").ResolveOne(Long);

        coordinator.Suspend();
        var puts = Enumerable.Range(0, 30).Select(i => client.PutAsync($"{i}", new byte[ValueBytes], DynamoContext.None)).ToArray();
        Until(() => Budget.Used > (Budget.Limit / 2) - ValueBytes);
        Assert.InRange(Budget.Used, 0, Budget.Limit);

        coordinator.Resume();
        await Task.WhenAll(puts);
        Until(() => Budget.Used == 0);
    }

    private static void Until(Func<bool> condition) => Assert.True(SpinWait.SpinUntil(condition, Long));

    private async Task<StreamReader> SendAsync(string head, string body)
    {
        var socket = new TcpClient { ReceiveBufferSize = 4096 };
        _open.Add(socket);
        await socket.ConnectAsync(IPAddress.Loopback, new Uri(_node.Address).Port);
        await socket.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"{head}\r\nHost: 127.0.0.1\r\n\r\n{body}"));
        return new StreamReader(socket.GetStream());
    }

    // A client may dial twice, and a node of another test may still dial a port that the relay has since got.
    private async Task RelayAsync(SemaphoreSlim reading)
    {
        while (true) _ = RelayAsync(await _relay.AcceptTcpClientAsync(), reading);
    }

    // Passes the node's bytes on only while the semaphore is free.
    private async Task RelayAsync(TcpClient accepted, SemaphoreSlim reading)
    {
        using var client = accepted;
        using var node = new TcpClient { ReceiveBufferSize = 64 << 10 };
        await node.ConnectAsync(IPAddress.Loopback, _port);
        _ = client.GetStream().CopyToAsync(node.GetStream());
        var buffer = new byte[64 << 10];
        for (int count; (count = await node.GetStream().ReadAsync(buffer)) > 0;)
        {
            await reading.WaitAsync();
            reading.Release();
            await client.GetStream().WriteAsync(buffer.AsMemory(0, count));
        }
    }
}
