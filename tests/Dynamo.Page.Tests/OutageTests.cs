using System.Text.Json;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Dynamo.Page.Tests;

/// <summary>An operator uses the page while nodes are down. Each test has its own cluster.</summary>
public sealed class OutageTests : IAsyncLifetime
{
    private readonly LiveCluster _cluster = new();
    private readonly List<string> _errors = [];

    public Task InitializeAsync() => _cluster.InitializeAsync();

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        Assert.Empty(_errors);
    }

    [BrowserFact]
    public async Task The_page_of_a_stopped_node_stays_red_and_its_figures_look_old()
    {
        var page = await OpenAsync();
        _cluster.Kill("n1");
        await Expect(page.Locator("#verdict")).ToHaveAttributeAsync("data-level", "lost");
        await page.EvaluateAsync(
            """
            () => {
              window.levels = [];
              new MutationObserver(changes => levels.push(...changes.map(change => change.oldValue)))
                .observe(document.getElementById('verdict'), { attributeFilter: ['data-level'], attributeOldValue: true });
            }
            """);

        await page.Locator("#partitions summary").ClickAsync();
        await Expect(page.Locator("#partitions table")).ToBeVisibleAsync();
        await page.SetViewportSizeAsync(700, 900);
        await page.Clock.SetFixedTimeAsync(DateTime.UtcNow.AddHours(5));
        await Expect(page.Locator("#troubles")).ToContainTextAsync("This data is");

        Assert.All(await page.EvaluateAsync<string[]>("[...levels, verdict.dataset.level]"), level => Assert.Equal("lost", level));
        await Expect(page.Locator("#troubles")).ToContainTextAsync("This data is 5 h old.");
        await Expect(page.Locator("#figures")).ToHaveCSSAsync("opacity", "0.6");
        await Expect(page.Locator("#plots")).Not.ToContainTextAsync("now");
    }

    [BrowserFact]
    public async Task Results_of_an_outage_show_their_age_and_are_loaded_again()
    {
        var page = await OpenAsync();
        var (keys, answer) = (page.Locator("#keys"), page.Locator("#answer"));
        await KillTwoAsync(page);
        await page.SubmitAsync("#browse", ("bucket", "default"));
        await page.SubmitAsync("#question", ("key", "k"));
        await Expect(keys.Locator(".failed")).ToBeVisibleAsync();
        await Expect(answer).ToContainTextAsync("A get fails");

        await _cluster.DoAsync("up", "--detach");
        await Expect(page.Locator("#verdict")).ToHaveAttributeAsync("data-level", "good");
        await page.Clock.SetFixedTimeAsync(DateTime.UtcNow.AddHours(5));

        foreach (var (panel, action, result) in new[] { (answer, "Refresh", "No replica has seen the key"), (keys, "Retry", "0 keys") })
        {
            await Expect(panel).ToContainTextAsync("Loaded 5 h ago");
            await panel.GetByText(action).ClickAsync();
            await Expect(panel).ToContainTextAsync(result);
            await Expect(panel).ToContainTextAsync("Loaded 0 s ago");
        }
    }

    [BrowserFact]
    public async Task A_list_that_missed_its_quorum_says_that_it_may_be_stale()
    {
        await _cluster.DoAsync("admin", "bucket", "carts", "--allow-stale", "on");
        await _cluster.ImportAsync("carts", ["""{"key":"a","value":""}""", """{"key":"b","value":""}"""]);
        var page = await OpenAsync();
        var keys = page.Locator("#keys");
        await page.SubmitAsync("#browse", ("bucket", "carts"));
        await Expect(keys).ToContainTextAsync("2 keys");
        await Expect(keys).Not.ToContainTextAsync("stale");

        await KillTwoAsync(page);
        await page.SubmitAsync("#browse", ("bucket", "carts"));

        await Expect(keys).ToContainTextAsync("may be stale");
        await Expect(keys).ToContainTextAsync("2 keys");
    }

    [BrowserFact]
    public async Task A_fallback_is_shown_to_hold_a_hint()
    {
        // With two replicas, the third node is the key's fallback.
        await _cluster.DoAsync("admin", "bucket", "pairs", "--n", "2", "--r", "1", "--w", "2");
        using var explained = JsonDocument.Parse(await _cluster.DoAsync("explain", "k", "--bucket", "pairs", "--json"));
        var owner = explained.RootElement.GetProperty("replicas").EnumerateArray()
            .Select(replica => replica.GetProperty("node").GetString()!)
            .First(node => node != "n1");
        var page = await OpenAsync();
        _cluster.Kill(owner);
        await Expect(page.Locator("#headline")).ToHaveTextAsync($"{owner} is down");
        await _cluster.DoAsync("put", "k", "v", "--bucket", "pairs");

        await page.SubmitAsync("#question", ("bucket", "pairs"), ("key", "k"));

        var fallback = page.Locator("#answer tbody tr").Last;
        await Expect(fallback).ToContainTextAsync("fallback");
        await Expect(fallback.Locator("td").Nth(1)).ToHaveTextAsync($"a hint for {owner}");
    }

    [BrowserFact]
    public async Task A_node_that_never_joined_is_no_member_that_is_up_or_down()
    {
        var page = await OpenAsync();
        await _cluster.DoAsync("up", "--add", "1", "--detach");
        await Expect(page.Locator("#headline")).ToHaveTextAsync("All 3 nodes are up; n4 waits to join");
        await Expect(page.Locator("#troubles")).ToContainTextAsync($"dynamo admin join {_cluster.AddressOf("n4")}");

        _cluster.Kill("n4");
        await Expect(page.Locator("#nodes [data-node=n4]")).ToContainTextAsync("down");
        await Expect(page.Locator("#verdict")).ToHaveAttributeAsync("data-level", "warn");
        await Expect(page.Locator("#troubles")).ToContainTextAsync("remove it: dynamo admin force-remove n4");

        await _cluster.DoAsync("admin", "force-remove", "n4");
        await _cluster.DoAsync("admin", "commit");
        await Expect(page.Locator("#headline")).ToHaveTextAsync("All 3 nodes are up");
    }

    [BrowserFact]
    public async Task A_panel_of_a_frozen_node_times_out_and_is_tried_again()
    {
        var page = await OpenAsync();
        var keys = page.Locator("#keys");
        _cluster.Signal("n1", "STOP");
        await page.SubmitAsync("#browse", ("bucket", "default"));
        await Expect(keys.Locator(".failed")).ToContainTextAsync("did not respond within 15 s");

        _cluster.Signal("n1", "CONT");
        await Expect(page.Locator("#verdict")).ToHaveAttributeAsync("data-level", "good");
        await keys.GetByText("Retry").ClickAsync();
        await Expect(keys).ToContainTextAsync("0 keys");
    }

    private async Task KillTwoAsync(IPage page)
    {
        _cluster.Kill("n2");
        _cluster.Kill("n3");
        await Expect(page.Locator("#headline")).ToHaveTextAsync("n2 and n3 are down");
    }

    private async Task<IPage> OpenAsync()
    {
        var page = await _cluster.Browser.OpenAsync(_cluster.PageOf("n1"), _errors);
        await Expect(page.Locator("#headline")).ToHaveTextAsync("All 3 nodes are up");
        await Expect(page.Locator("#dial .arc").First).ToBeVisibleAsync();
        return page;
    }
}
