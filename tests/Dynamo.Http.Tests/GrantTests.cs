using System.Net.Http.Headers;
using System.Text.RegularExpressions;

namespace Dynamo.Http.Tests;

/// <summary>Tokens with grants, and the routes that administer grants.</summary>
public sealed partial class GrantTests : IAsyncLifetime
{
    // Each token has the access that its name says to the bucket b.
    private static readonly string[] Tokens = ["none", "read", "write"];

    /// <summary>Every route outside /admin, by the weakest token that may use it.</summary>
    private static readonly Dictionary<string, string> Weakest = new Dictionary<string, string>
    {
        ["none"] = "listBuckets getLive getReady getCanStop",
        ["read"] = "getKey batchGet listKeys queryCollection watchBucket getCounter getSet getRegister getFlag getMap"
            + " findByIndex listIndexes totalCollection totalByIndex",
        ["write"] = "putKey deleteKey deleteItems batchPut updateCounter updateSet updateRegister updateFlag updateMap",
        ["ops"] = "getMetrics",
    }.SelectMany(row => row.Value.Split(' '), (row, route) => (route, row.Key)).ToDictionary();

    private readonly string _file = Path.GetTempFileName();
    private HttpNode _node = null!;

    [GeneratedRegex(@"\{\w+\}")]
    private static partial Regex Placeholder { get; }

    public async Task InitializeAsync()
    {
        await File.WriteAllLinesAsync(_file, Tokens.Concat(["free", "ops"])
            .Select(name => $"{(name == "ops" ? "admin" : "client")} never {name} {AccessTests.Hash(name)}"));
        _node = new HttpNode($"dynamo.ring.partitions = 4\ndynamo.http.tokens = \"{_file.Replace('\\', '/')}\"");
        await _node.InitializeAsync();
        await _node.AllowAllAsync("ops");
        await OrderAsync("grant", """{"credential":"token:none","right":"write","bucket":"other"}""");
        await OrderAsync("grant", """{"credential":"token:read","right":"read","prefix":"b"}""");
        await OrderAsync("grant", """{"credential":"token:write","right":"write","bucket":"b"}""");
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        File.Delete(_file);
    }

    [Fact]
    public async Task Every_route_needs_its_right()
    {
        var routes = (
            from path in (await SendAsync("ops", "GET", "/openapi/v1.json")).Json.GetProperty("paths").EnumerateObject()
            from method in path.Value.EnumerateObject()
            select (Id: $"{method.Value.GetProperty("operationId")}", Method: method.Name.ToUpperInvariant(),
                Path: path.Name)).ToArray();
        Assert.Equal(Weakest.Keys.Order(), routes.Where(route => route.Path.Split('/')[1] != "admin")
            .Select(route => route.Id).Order());
        foreach (var (id, method, path) in routes.Append(("getKey", "HEAD", "/buckets/b/keys/k")))
        {
            var weakest = Weakest.GetValueOrDefault(id, "ops");
            foreach (var token in Tokens)
            {
                var response = await SendAsync(
                    token, method, Placeholder.Replace(path, "b"), method is "PUT" or "POST" ? "{}" : null);
                var isRefused = Tokens.TakeWhile(other => other != weakest).Contains(token);
                Assert.True(isRefused == (response.Status == 403), $"{id} with {token}: {response.Status} {response.Text}");
                if (isRefused && weakest != "ops" && method != "HEAD")
                    HttpNode.AssertProblem(response, 403, $"token:{token} has no {weakest} access to bucket b");
            }
        }
    }

    [Fact]
    public async Task A_refusal_writes_nothing_and_names_of_other_buckets_stay_hidden()
    {
        foreach (var bucket in new[] { "b", "other", "third" })
            await SendAsync("free", "PUT", $"/buckets/{bucket}/keys/k", "1");
        Assert.Equal("forbidden", (await SendAsync("read", "PUT", "/buckets/b/keys/k", "2")).Json.GetProperty("code")
            .GetString());
        Assert.Equal("1", (await SendAsync("read", "GET", "/buckets/b/keys/k")).Text);
        Assert.Equal("""{"buckets":["b"]}""", (await SendAsync("read", "GET", "/buckets")).Text);

        await OrderAsync("grants", """{"default":"deny"}""");
        Assert.Equal("""{"buckets":[]}""", (await SendAsync("free", "GET", "/buckets")).Text);
        Assert.Equal(200, (await SendAsync("ops", "GET", "/buckets/b/keys/k")).Status);
        await OrderAsync("grant", """{"credential":"token:free","right":"read","metrics":true}""");
        Assert.Equal(200, (await SendAsync("free", "GET", "/metrics")).Status);
        foreach (var path in new[] { "/admin/status", "/admin/grants" })
            Assert.Contains("because TLS is off", (await SendAsync("ops", "GET", path)).Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"credential":"token:Free","right":"read","bucket":"b"}""", "token:Free has grants, but is not in")]
    [InlineData("""{"credential":"token:ops","right":"read","bucket":"b"}""", "token:ops has the role admin")]
    [InlineData("""{"credential":"token:free","right":"read","bucket":"b*"}""", "is no wildcard")]
    public async Task A_grant_that_misses_its_aim_succeeds_with_a_warning(string grant, string warning)
    {
        Assert.DoesNotContain(warning, (await SendAsync("ops", "GET", "/admin/grants")).Text, StringComparison.Ordinal);

        Assert.Contains(warning, await OrderAsync("grant", grant), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_revocation_warns_of_a_prefix_that_still_covers_the_bucket()
    {
        await OrderAsync("grant", """{"credential":"token:read","right":"read","bucket":"b"}""");

        var report = await OrderAsync("revoke", """{"credential":"token:read","bucket":"b"}""");

        Assert.Contains("keeps read access to bucket b, by its grant on prefix b", report, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_revocation_ends_an_open_feed()
    {
        await OrderAsync("feed", """{"bucket":"b","retention":"1h"}""");
        using var http = new HttpClient { DefaultRequestHeaders = { { "Authorization", "Bearer read" } } };
        await using var changes = await http.GetStreamAsync($"{_node.Address}/buckets/b/changes");
        await OrderAsync("revoke", """{"credential":"token:read","all":true}""");
        Assert.Equal(403, (await SendAsync("read", "GET", "/buckets/b/keys/k")).Status);
        await Assert.ThrowsAnyAsync<IOException>(() => changes.CopyToAsync(Stream.Null).WaitAsync(TimeSpan.FromSeconds(60)));
    }

    [Fact]
    public async Task An_invalid_order_names_its_cause_and_changes_nothing()
    {
        var before = (await SendAsync("ops", "GET", "/admin/grants")).Text;
        (string Order, string Body, int Status, string Cause)[] orders =
        [
            ("grant", """{"credential":"shop","right":"read","bucket":"b"}""", 400, "token:NAME"),
            ("grant", """{"credential":"token:a","right":"none","bucket":"b"}""", 400, "read or write"),
            ("grant", """{"credential":"token:a","right":"read"}""", 400, "exactly one"),
            ("grant", """{"credential":"token:a","right":"read","bucket":""}""", 400, "1 to 64 bytes"),
            ("revoke", """{"credential":"token:read"}""", 400, "exactly one"),
            ("revoke", """{"credential":"token:read","bucket":"b"}""", 409, "has no grant on bucket b"),
            ("revoke", """{"credential":"token:a","all":true}""", 409, "has no grants"),
            ("grants", "{}", 400, "allow or deny"),
        ];
        foreach (var (order, body, status, cause) in orders)
            HttpNode.AssertProblem(await SendAsync("ops", "POST", $"/admin/{order}", body), status, cause);
        Assert.Equal(before, (await SendAsync("ops", "GET", "/admin/grants")).Text);
    }

    [Fact]
    public async Task Top_names_the_hot_key_the_large_one_and_their_callers()
    {
        await SendAsync("write", "PUT", "/buckets/b/keys/%FF", new string('x', 50_000));
        for (var i = 0; i < 3; i++) await SendAsync("write", "PUT", "/buckets/b/keys/hot", $"{i}");
        await SendAsync("none", "GET", "/buckets/b/keys/hot");
        var top = (await SendAsync("ops", "GET", "/admin/top?limit=1")).Json;
        string[] expected =
            ["b hot 3", "b 0xff 50000 True", "b 0xff 50000 True", "b hot 3", "b 4", "token:write 4", "token:none 1"];
        Assert.Equal(expected, top.EnumerateObject().SelectMany(list => list.Value.EnumerateArray())
            .Select(row => string.Join(' ', row.EnumerateObject().Select(field => field.Value))));
    }

    private async Task<string> OrderAsync(string order, string body)
    {
        var response = await SendAsync("ops", "POST", $"/admin/{order}", body);
        Assert.True(response.Status == 200, response.Text);
        return response.Text;
    }

    private Task<Answered> SendAsync(string token, string method, string path, string? body = null) => _node.SendAsync(
        method, path, body is null ? null : new StringContent(body, new MediaTypeHeaderValue("application/json")),
        ("Authorization", $"Bearer {token}"));
}
