using System.Diagnostics;
using Dynamo.Cluster.Tests;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Dynamo.Page.Tests;

/// <summary>An operator opens the page of one host, which has a configuration file of its own.</summary>
public sealed class OwnHostTests : IAsyncLifetime
{
    private readonly Cli _dynamo = new();
    private readonly int _port = Cli.FreePorts(1);
    private readonly List<string> _errors = [];
    private Browser? _browser;
    private Process? _host;

    private int HttpPort => _port + Cli.HttpPorts;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await StopAsync();
        if (_browser is not null) await _browser.DisposeAsync();
        _dynamo.Dispose();
        Assert.Empty(_errors);
    }

    [BrowserFact]
    public async Task A_founder_says_that_it_waits_until_init()
    {
        // A request waits its whole timeout for a cluster, so this node has the default, which the page outwaits.
        await StartAsync($$"""
            dynamo.cluster { founders = [n1], seeds = ["127.0.0.1:{{_port}}"] }
            dynamo.request { timeout = 3s, replica-timeout = 500ms }
            """);
        var page = await OpenAsync("http");
        await Expect(page.Locator("#headline")).ToHaveTextAsync("n1 waits for a cluster");
        await Expect(page.Locator("#troubles")).ToContainTextAsync("dynamo admin init");
        await Expect(page.Locator("#buckets")).ToContainTextAsync("waits for a cluster");

        await DoAsync("admin", "init", "--contact", $"127.0.0.1:{_port}");

        await Expect(page.Locator("#headline")).ToHaveTextAsync("The only node is up");
        await Expect(page.Locator("#buckets")).ToContainTextAsync("There are no buckets yet");
    }

    [BrowserFact]
    public async Task A_new_cluster_on_the_same_port_replaces_all_that_the_page_shows()
    {
        await StartAsync("dynamo.ring.partitions = 16");
        await DoAsync("put", "k", "v", "--bucket", "former", "--contact", $"127.0.0.1:{_port}", "--timeout", "30s");
        var page = await OpenAsync("http");
        await Expect(page.Locator("#hub strong")).ToHaveTextAsync("16");
        await Expect(page.Locator("#buckets")).ToContainTextAsync("former");

        await StopAsync();
        await StartAsync("dynamo { ring.partitions = 8, storage.data-dir = other }");

        await Expect(page.Locator("#hub strong")).ToHaveTextAsync("8");
        await Expect(page.Locator("#buckets")).ToContainTextAsync("There are no buckets yet");
    }

    [BrowserFact]
    public async Task The_page_works_over_https_with_a_token()
    {
        await DoAsync("credentials", "init");
        var folder = Path.Combine(_dynamo.Folder, "credentials", "nodes", "n1");
        await DoAsync("credentials", "issue", "node", "n1", "--host", "127.0.0.1", "--node-path", folder);
        var token = (await DoAsync("credentials", "token", "add", "admin", "ops")).Trim();
        await StartAsync($"include \"{folder}/security.conf\"");

        var page = await OpenAsync("https", token);

        await Expect(page.Locator("#dial .arc").First).ToBeVisibleAsync();
        await page.SubmitAsync("#question", ("key", "k"));
        await Expect(page.Locator("#answer")).ToContainTextAsync("No replica has seen the key");
        await Expect(page.Locator("#buckets")).ToContainTextAsync("There are no buckets yet");
    }

    private async Task StartAsync(string hocon)
    {
        await File.WriteAllTextAsync(Path.Combine(_dynamo.Folder, "n1.conf"), $$"""
            dynamo { node.name = n1, memory = 256MiB, storage.data-dir = data, http.port = {{HttpPort}} }
            dynamo.bucket { n = 1, r = 1, w = 1 }
            dynamo.request { timeout = 30s, replica-timeout = 10s }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = {{_port}} }
            {{hocon}}
            """);
        _host = _dynamo.Start(["--config", "n1.conf"], Programs.Host);
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (await _host.StandardOutput.ReadLineAsync(limit.Token) is { } line)
            if (line.Contains($"127.0.0.1:{HttpPort}", StringComparison.Ordinal)) return;
        Assert.Fail($"the host has ended: {await _host.StandardError.ReadToEndAsync(limit.Token)}");
    }

    private async Task StopAsync()
    {
        if (_host is null) return;
        _host.Kill();
        await _host.WaitForExitAsync();
        _host.Dispose();
        _host = null;
    }

    private async Task<IPage> OpenAsync(string scheme, string? token = null)
    {
        _browser = await Browser.StartAsync();
        return await _browser.OpenAsync($"{scheme}://127.0.0.1:{HttpPort}/", _errors, token: token);
    }

    private async Task<string> DoAsync(params string[] arguments)
    {
        var outcome = await _dynamo.RunAsync(arguments);
        Assert.True(outcome.Status == 0, outcome.Errors);
        return outcome.Output;
    }
}
