using System.Diagnostics;
using System.Security.Cryptography;
using Dynamo.Remoting;

namespace Dynamo.Http.Tests;

/// <summary>Idle and stalled feed streams against a node's memory budget, its drain and its stop.</summary>
[Trait("Level", "Gate")]
public sealed class FeedMemoryTests : IAsyncLifetime
{
    private const int ValueBytes = 1_000_000;
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);
    private static readonly string Value = new('v', ValueBytes);
    private static readonly (string, string) Admin = ("Authorization", "Bearer ops");
    private readonly string _tokens = Path.GetTempFileName();
    private readonly List<FeedReader> _open = [];
    private HttpNode? _node;

    private HttpNode Node => _node!;

    private InFlightBudget Budget => InFlightBudget.Of(Node.Actors);

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(_tokens, Token("admin", "ops"u8) + Token("client", "app"u8));
        _node = new HttpNode($$"""
            dynamo { memory = 512MiB, limits.value-bytes = 1MiB, http.tokens = "{{_tokens.Replace('\\', '/')}}" }
            """);
        await Node.InitializeAsync();
        await Node.AllowAllAsync("ops");
        await FeedReader.SetAsync(Node, "b", "1h");
        // Until the feed's index is built, a stream from now also gets old keys, and so is not idle.
        using var untilBuilt = await FeedReader.OpenAsync(Node, "b", "until-caught-up=true");
        await untilBuilt.RestAsync();
    }

    public async Task DisposeAsync()
    {
        _open.ForEach(reader => reader.Dispose());
        if (_node is not null) await _node.DisposeAsync();
        File.Delete(_tokens);
    }

    [Fact]
    public void A_confined_credential_leaves_a_quarter_of_the_streams_to_others()
    {
        var share = new Feed.FeedShare(Budget, connectionStreams: 8);
        for (var i = 0; i < 128; i++) Assert.Null(share.TryEnter("token:a", holdsConnection: false));

        Assert.Equal(429, share.TryEnter("token:a", holdsConnection: false)?.Status);
        Assert.Null(share.TryEnter("token:b", holdsConnection: false));
        share.Leave("token:a", extraBytes: 0);
        Assert.Null(share.TryEnter("token:a", holdsConnection: false));
    }

    [Fact]
    public async Task Idle_streams_are_limited_and_leave_room_for_large_writes()
    {
        _open.AddRange(await Task.WhenAll(Enumerable.Range(0, 170).Select(_ => FeedReader.OpenAsync(Node, "b"))));
        HttpNode.AssertProblem(await Node.GetAsync("/buckets/b/changes", Admin), 429, "limit of 170 feed streams");
        Assert.Equal(200, (await Node.PutAsync("/buckets/other/keys/k", Value, Admin)).Status);
        await Node.PutAsync("/buckets/b/keys/k", "v", Admin);
        foreach (var reader in _open) Assert.Equal("k", (await reader.NextAsync("key")).GetString());
        Until(() => Budget.Used < Budget.Limit / 8);

        _open.ForEach(reader => reader.Dispose());
        Until(() => Budget.Used == 0);
        _open.Add(await FeedReader.OpenAsync(Node, "b"));
    }

    [Fact]
    public async Task Stalled_readers_are_evicted_and_writes_go_on()
    {
        Budget.Limit = 16 << 20;
        await StallAsync();
        // Their pages exceed the half of the budget that large requests share.
        _open.AddRange(await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => FeedReader.OpenAsync(Node, "b"))));
        var clock = Stopwatch.StartNew();
        do Assert.Equal(200, (await Node.PutAsync("/buckets/b/keys/new?overwrite=true", Value, Admin)).Status);
        while (Budget.Evicted == 0 && clock.Elapsed < Long);

        var cut = await Task.WhenAny(_open.Select(reader => reader.RestAsync()));
        await Assert.ThrowsAnyAsync<IOException>(() => cut);
        _open.ForEach(reader => reader.Dispose());
        Until(() => Budget.Used == 0);
    }

    [Fact]
    public async Task A_page_without_room_is_read_again()
    {
        using var feed = await FeedReader.OpenAsync(Node, "b");
        using (var lease = Budget.Open())
        {
            // The rest of the budget admits the put, but not the page with its JSON.
            lease.Add(Budget.Limit / 8 * 7);
            Assert.Equal(200, (await Node.PutAsync("/buckets/b/keys/k", Value[..30_000], Admin)).Status);
            Until(() => Budget.Refused > 0);
        }
        Assert.Equal("k", (await feed.NextAsync("key")).GetString());
    }

    [Fact]
    public async Task A_withdrawn_token_ends_a_stalled_stream()
    {
        var stalled = await StallAsync();
        await File.WriteAllTextAsync(_tokens, Token("admin", "ops"u8));
        Until(() => Budget.Used == 0);
        await Assert.ThrowsAnyAsync<IOException>(stalled.RestAsync);
    }

    [Fact]
    public async Task Streams_delay_neither_a_drain_nor_a_stop()
    {
        await StallAsync();
        using var idle = await FeedReader.OpenAsync(Node, "b", "from=now");
        var drain = await Node.SendAsync("POST", "/admin/drain", null, Admin);
        Assert.True(drain.Json.GetProperty("done").GetBoolean(), drain.Text);

        Node.AnnounceStop();
        Until(() => Budget.Used == 0);
        Assert.Equal("unavailable", (await idle.NextAsync("problem")).GetProperty("code").GetString());
        Assert.Equal("", await idle.RestAsync());
    }

    [Fact]
    public async Task A_peer_that_never_reads_does_not_delay_the_stop_of_the_node()
    {
        // A stream that is between two pages ends cleanly. So stall inside one change that exceeds the sockets' buffers.
        foreach (var sibling in "\u0001\u0002\u0003\u0004")
            Assert.Equal(200, (await Node.PutAsync("/buckets/b/keys/k", new string(sibling, ValueBytes), Admin)).Status);
        _open.Add(await FeedReader.OpenAsync(Node, "b"));
        await _open[0].SkipAsync(characters: 10_000);
        using var idle = await FeedReader.OpenAsync(Node, "b", "from=now");
        (var node, _node) = (Node, null);

        // A node that waited for its streams would take its whole request timeout.
        await node.DisposeAsync().WaitAsync(Long / 2);

        await Assert.ThrowsAnyAsync<IOException>(_open[0].RestAsync);
    }

    private static void Until(Func<bool> condition) => Assert.True(SpinWait.SpinUntil(condition, Long));

    private static string Token(string role, ReadOnlySpan<byte> token) =>
        $"{role} never {role} {Convert.ToHexStringLower(SHA256.HashData(token))}\n";

    // The values exceed the sockets' buffers.
    private async Task<FeedReader> StallAsync()
    {
        for (var i = 0; i < 8; i++) Assert.Equal(200, (await Node.PutAsync($"/buckets/b/keys/{i}", Value, Admin)).Status);
        _open.Add(await FeedReader.OpenAsync(Node, "b"));
        Until(() => Budget.Used > ValueBytes);
        return _open[^1];
    }
}
