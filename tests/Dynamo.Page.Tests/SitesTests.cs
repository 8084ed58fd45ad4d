using Deque.AxeCore.Playwright;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Dynamo.Page.Tests;

/// <summary>An operator looks at one of two linked data centres.</summary>
public sealed class SitesTests : IAsyncLifetime
{
    private readonly LiveCluster _sites = new("--datacenters", "2", "--nodes", "1");
    private readonly List<string> _errors = [];

    public Task InitializeAsync() => _sites.InitializeAsync();

    public Task DisposeAsync() => _sites.DisposeAsync();

    [BrowserFact]
    public async Task A_lost_site_is_in_the_headline_and_a_stopped_link_needs_attention()
    {
        var page = await _sites.Browser.OpenAsync(_sites.PageOf("east/n1"), _errors);
        await Expect(page.Locator("#sites [data-level=good]")).ToContainTextAsync("west");
        await Expect(page.Locator("#headline")).ToHaveTextAsync("The only node is up");

        var verdict = await page.EvaluateAsync<string>(
            """
            async () => {
              const { judge } = await import('./verdict.js');
              const links = [{ datacenter: 'north', state: 'drifted', lagMs: 9000, failure: 'its conflict mode differs' }];
              const status = { cluster: 'east', nodes: [], staged: [], links };
              const { level, sentences } = judge({ status, transfers: { left: 0 } }, null);
              return [level, ...sentences].join('|');
            }
            """);
        Assert.Equal("warn|The link to north: drifted; its conflict mode differs.", verdict);

        _sites.Kill("west/n1");
        await Expect(page.Locator("#headline")).ToHaveTextAsync("Data centre west is unreachable");
        await Expect(page.Locator("#verdict")).ToHaveAttributeAsync("data-level", "bad");
        await Expect(page.Locator("#sites [data-level=bad]")).ToBeInViewportAsync(new LocatorAssertionsToBeInViewportOptions { Ratio = 1 });
        Assert.Empty((await page.RunAxe()).Violations.Select(violation => violation.Help));
        if (PicturesFactAttribute.IsAsked) await PictureTests.SaveAsync(page, await page.ScreenshotAsync(), "live-page-site-lost");
        Assert.Empty(_errors);
    }
}
