using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Dynamo.Client;
using Dynamo.Client.Admin;
using Dynamo.Core.Indexes;
using Dynamo.Core.Membership;

namespace Dynamo.Cluster.Tests;

/// <summary>samples/WebApp on three nodes.</summary>
[Collection(Crowd.Nodes)]
public sealed class WebAppTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private readonly Cli _dynamo = new();
    private readonly List<Process> _apps = [];

    [Fact]
    public async Task Sessions_HybridCache_and_orders_lose_nothing_when_a_node_is_killed()
    {
        var up = await _dynamo.RunAsync(
            "up", "--nodes", "3", "-d", "--engine", "memory", "--port", $"{Cli.FreePorts(3)}");
        Assert.True(up.Status == 0, up.Errors);
        var contacts = await _dynamo.AddressesAsync();
        await using var client = await Cli.ConnectAsync(contacts);
        using var http = new HttpClient();
        var first = await StartAppAsync(contacts);
        var price = await http.GetStringAsync($"{first}/prices/apple");
        var key = new DynamoKey("price:apple", "cache");
        await Waiting.UntilAsync(async () => (await client.TryGetAsync(key)).Value?.IsFound == true, Limit);
        var orders = $"{first}/customers/c17/orders";
        for (var item = 1; item <= 25; item++) (await http.PostAsync($"{orders}?item={item}", null)).EnsureSuccessStatusCode();

        await Task.WhenAll(Enumerable.Range(0, 12).Select(async user =>
        {
            using var browser = new HttpClient();
            for (var visit = 1; visit <= 10; visit++)
            {
                Assert.Equal($"{visit}", await browser.GetStringAsync($"{first}/visits"));
                if ((user, visit) == (0, 3)) Cli.Kill(_dynamo.Processes()[0]);
            }
        }));

        var items = new List<string?>();
        for (var after = ""; after is not null;)
        {
            var page = await http.GetFromJsonAsync<JsonElement>($"{orders}?after={after}");
            items.AddRange(page.GetProperty("orders").EnumerateArray().Select(order => order.GetProperty("item").GetString()));
            after = page.GetProperty("next").GetString();
        }
        Assert.Equal(Enumerable.Range(1, 25).Reverse().Select(item => $"{item}"), items);

        // A new process has nothing in memory.
        var second = await StartAppAsync(contacts);
        Assert.Equal(price, await http.GetStringAsync($"{second}/prices/apple"));
        (await http.PostAsync($"{first}/login?name=ada", null)).EnsureSuccessStatusCode();
        Assert.Equal("ada", await http.GetStringAsync($"{second}/me"));

        using var undeclared = await http.GetAsync($"{second}/customers?email=ann@x");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, undeclared.StatusCode);
    }

    [Fact]
    public async Task Feeds_update_another_instance_and_the_lookup_through_crashes_and_an_expired_cursor()
    {
        var up = await _dynamo.RunAsync(
            "up", "--nodes", "3", "-d", "--engine", "memory", "--port", $"{Cli.FreePorts(3)}");
        Assert.True(up.Status == 0, up.Errors);
        var contacts = await _dynamo.AddressesAsync();
        await using var client = await Cli.ConnectAsync(contacts);
        await using var admin = DynamoAdmin.Open();
        await SetFeedAsync("cache", TimeSpan.FromHours(1));
        await admin.DeclareIndexAsync(
            NodeAddress.Parse(contacts[0]), "customers", "email", new IndexDeclaration("email") { IgnoresCase = true }, Limit);
        using var http = new HttpClient();
        var (first, other) = (await StartAppAsync(contacts), await StartAppAsync(contacts));

        // The first price may arrive because a consumer that starts clears the cache.
        foreach (var price in (string[])["1", "2", "3"])
        {
            await PutAsync($"{first}/prices/apple?price={price}");
            await UntilAsync("prices/apple", price);
        }

        // An unreadable customer must not stop the feed.
        await client.PutAsync(new DynamoKey("broken", "customers"), "no JSON"u8.ToArray(), default);
        foreach (var name in (string[])["ann", "bob", "cy"]) await PutAsync($"{other}/customers/{name}?email={name}@x");
        foreach (var name in (string[])["ann", "bob", "cy"]) await UntilAsync($"customers?email={name}@x", $"[\"{name}\"]");

        // Two customers swap addresses while one instance is down.
        _apps[0].Kill();
        await PutAsync($"{other}/customers/ann?email=bob@x");
        await PutAsync($"{other}/customers/bob?email=ann@x");
        Assert.DoesNotContain("ann", await http.GetStringAsync($"{other}/customers?email=ann@x"), StringComparison.Ordinal);
        await UntilAsync("customers?email=ann@x", "[\"bob\"]");
        await UntilAsync("customers?email=bob@x", "[\"ann\"]");

        // A shorter retention expires the cursor.
        await SetFeedAsync("customers", TimeSpan.FromMinutes(30));
        await PutAsync($"{other}/customers/di?email=di@x");
        await UntilAsync("customers?email=di@x", "[\"di\"]");
        (await http.DeleteAsync($"{other}/customers/cy")).EnsureSuccessStatusCode();
        await UntilAsync("customers?email=cy@x", "[]");

        Task SetFeedAsync(string bucket, TimeSpan retention) =>
            admin.SetFeedAsync(NodeAddress.Parse(contacts[0]), bucket, retention, Limit);

        async Task PutAsync(string url) => (await http.PutAsync(url, null)).EnsureSuccessStatusCode();

        Task UntilAsync(string path, string body) =>
            Waiting.UntilAsync(async () => await http.GetStringAsync($"{other}/{path}") == body, Limit, $"{body} at {path}");
    }

    public void Dispose()
    {
        foreach (var app in _apps)
        {
            app.Kill();
            app.WaitForExit();
            app.Dispose();
        }
        _dynamo.Dispose();
    }

    private async Task<string> StartAppAsync(IEnumerable<string> contacts)
    {
        var dll = Programs.Sample("WebApp");
        var app = Process.Start(new ProcessStartInfo("dotnet", [dll, "--urls", "http://127.0.0.1:0"])
        {
            UseShellExecute = false,
            RedirectStandardOutput = true,
            Environment =
            {
                ["ConnectionStrings__dynamo"] = $"{string.Join(',', contacts)},Timeout=6s",
                // Instances must not share Data Protection keys through their home folder.
                ["HOME"] = Path.Combine(_dynamo.Folder, $"home{_apps.Count}"),
            },
        })!;
        _apps.Add(app);
        var address = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
        app.OutputDataReceived += (_, line) =>
        {
            if (line.Data?.Split("Now listening on: ") is [_, var url]) address.TrySetResult(url);
        };
        app.BeginOutputReadLine();
        return await address.Task.WaitAsync(Limit);
    }
}
