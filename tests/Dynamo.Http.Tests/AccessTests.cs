using System.Net;
using System.Security.Cryptography;
using System.Text;
using Dynamo.Core.Access;
using Dynamo.Http.Access;
using Dynamo.Http.Errors;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Dynamo.Http.Tests;

/// <summary>Who may do what over HTTP when the node asks for tokens.</summary>
public sealed class AccessTests : IAsyncLifetime
{
    private readonly string _file = Path.GetTempFileName();
    private HttpNode _node = null!;

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(_file, $"# who\n{Line("client", "never", "app")}\n{Line("admin", "never", "ops")}\n{Line("admin", "2020-01-01", "old")}\n");
        _node = new HttpNode($"dynamo.http.tokens = \"{_file.Replace('\\', '/')}\"");
        await _node.InitializeAsync();
        await _node.AllowAllAsync("ops");
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        File.Delete(_file);
    }

    [Theory]
    [InlineData("", "/health/live", 200)]
    [InlineData("", "/buckets", 401)]
    [InlineData("Bearer app", "/buckets", 200)]
    [InlineData("bearer app", "/buckets", 200)]
    [InlineData("Bearer nobody", "/buckets", 401)]
    [InlineData("Bearer old", "/buckets", 401)]
    [InlineData("", "/buckets/b/collections/k", 401)]
    [InlineData("Bearer app", "/buckets/b/collections/k", 200)]
    [InlineData("", "/buckets/b/changes", 401)]
    [InlineData("Bearer old", "/buckets/b/changes", 401)]
    [InlineData("Bearer app", "/admin/feed", 403)]
    [InlineData("Basic !", "/buckets", 401)]
    [InlineData("Bearer app", "/admin/status", 403)]
    [InlineData("Bearer app", "/ADMIN/status", 403)]
    [InlineData("Bearer app", "/", 403)]
    [InlineData("", "/admin/preview?key=k", 401)]
    [InlineData("Bearer app", "/admin/explain?key=k", 403)]
    [InlineData("Bearer app", "/admin/buckets", 403)]
    [InlineData("Bearer ops", "/admin/buckets", 200)]
    [InlineData("Bearer ops", "/admin/status", 200)]
    [InlineData("Bearer ops", "/", 200)]
    public async Task A_token_opens_what_its_role_may_use(string authorization, string path, int status) =>
        Assert.Equal(status, (await _node.GetAsync(path, authorization.Length == 0 ? [] : [("Authorization", authorization)])).Status);

    [Fact]
    public async Task A_withdrawn_token_ends_its_event_stream()
    {
        using var http = new HttpClient { DefaultRequestHeaders = { { "Authorization", "Bearer ops" } } };
        await using var events = await http.GetStreamAsync($"{_node.Address}/admin/events");
        await File.WriteAllTextAsync(_file, Line("client", "never", "app"));
        var reading = events.CopyToAsync(Stream.Null).WaitAsync(TimeSpan.FromSeconds(60));
        await Assert.ThrowsAnyAsync<IOException>(() => reading);
        Assert.Equal(401, (await _node.GetAsync("/admin/status", ("Authorization", "Bearer ops"))).Status);
    }

    [Fact]
    public async Task A_withdrawn_token_ends_its_feed_stream_and_no_other()
    {
        await FeedReader.SetAsync(_node, "b", "1h");
        using var withdrawn = await FeedReader.OpenAsync(_node, "b", token: "app");
        using var kept = await FeedReader.OpenAsync(_node, "b", token: "ops");
        await File.WriteAllTextAsync($"{_file}.new", Line("admin", "never", "ops"));
        File.Move($"{_file}.new", _file, overwrite: true);
        await Assert.ThrowsAnyAsync<IOException>(withdrawn.RestAsync);
        await _node.PutAsync("/buckets/b/keys/k", "v", ("Authorization", "Bearer ops"));
        Assert.Equal("k", (await kept.NextAsync("key")).GetString());
    }

    [Fact]
    public async Task A_browser_sends_the_token_as_a_password()
    {
        var basic = Convert.ToBase64String("anyone:ops"u8);
        Assert.Equal(200, (await _node.GetAsync("/admin/ring", ("Authorization", $"Basic {basic}"))).Status);
    }

    [Theory]
    [InlineData("admin never ops")]
    [InlineData("root never ops HASH")]
    [InlineData("admin tomorrow ops HASH")]
    [InlineData("admin never ops 12xy")]
    public void A_line_that_is_none_is_named(string line)
    {
        var error = Assert.Throws<FormatException>(() => TokenList.Parse(["# ok", line.Replace("HASH", Hash("t"), StringComparison.Ordinal)]));
        Assert.StartsWith("line 2: expected 'role expiry name hash'", error.Message, StringComparison.Ordinal);
    }

    // It may have taken effect all the same.
    [Fact]
    public async Task A_change_that_failed_is_logged()
    {
        var log = new LinesOf<TokenGuard>();
        var guarded = new TokenGuard(tokens: null, TimeProvider.System, log, log).Guarding(_ => throw new ProblemException(409, "it did not reach all nodes"));
        var http = new DefaultHttpContext { Request = { Method = "POST", Path = "/admin/commit" } };
        await Assert.ThrowsAsync<ProblemException>(() => guarded(http));
        Assert.EndsWith("POST /admin/commit: 409", Assert.Single(log), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Refused_requests_are_logged_once_a_minute_for_each_address_without_the_token()
    {
        var (log, clock) = (new LinesOf<TokenGuard>(), new Clock());
        var tokens = TokenList.Parse([Line("client", "never", "app"), Line("admin", "2020-01-01", "old")]);
        var guarded = new TokenGuard(() => tokens, clock, log, log).Guarding(_ => Task.CompletedTask);
        for (var i = 0; i < 30; i++) await RefuseAsync("10.0.0.9", "GET", "/admin/status\n", "guess");
        await RefuseAsync("10.0.0.5", "GET", "/buckets", "old");
        clock.Now += TimeSpan.FromMinutes(1);
        await RefuseAsync("10.0.0.9", "POST", "/admin/leave", "app");
        Assert.Equal(
            [
                "refused 10.0.0.9: GET /admin/status%0A: the token is unknown",
                "refused 10.0.0.5: GET /buckets: the token old-name has expired",
                "refused 10.0.0.9: POST /admin/leave: the token app-name has the client role, but admin is required; 29 more since the last line",
            ],
            log);

        // However many addresses a stranger has.
        log.Clear();
        for (var i = 0; i < 5000; i++) await RefuseAsync($"10.1.{i / 250}.{i % 250}", "GET", "/", "guess");
        Assert.InRange(log.Count, 900, 1001);

        Task RefuseAsync(string address, string method, string path, string token) => Assert.ThrowsAsync<ProblemException>(() => guarded(new DefaultHttpContext
        {
            Connection = { RemoteIpAddress = IPAddress.Parse(address) },
            Request = { Method = method, Path = path, Headers = { Authorization = $"Bearer {token}" } },
        }));
    }

    private static string Line(string role, string expiry, string token) => $"{role} {expiry} {token}-name {Hash(token)}";

    internal static string Hash(string token) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(token)));

    private sealed class Clock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

        public override DateTimeOffset GetUtcNow() => Now;
    }

    private sealed class LinesOf<T> : List<string>, ILogger<T>
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            Add(formatter(state, exception));
    }
}
