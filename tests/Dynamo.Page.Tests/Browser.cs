using Dynamo.Tests.Support;
using Microsoft.Playwright;

namespace Dynamo.Page.Tests;

/// <summary>A test with the machine's own browser; without one it is skipped.</summary>
public sealed class BrowserFactAttribute : FactAttribute
{
    public BrowserFactAttribute() => Skip = Browser.Path is null ? $"there is no chromium on PATH, and {Browser.Setting} names none" : null;
}

/// <summary>The machine's own Chromium or Firefox, which talks to loopback addresses only. Nothing is ever downloaded.</summary>
public sealed class Browser : IAsyncDisposable
{
    public const string Setting = "DYNAMO_CHROMIUM";

    private static readonly string[] Quiet =
    [
        "--disable-background-networking", "--disable-component-update", "--disable-default-apps", "--disable-domain-reliability", "--disable-sync",
        "--no-first-run", "--no-default-browser-check", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    ];

    // Only a hang takes so long: the machine may be busy.
    private const int LimitMs = 60_000;
    private readonly IPlaywright _playwright;
    private readonly IBrowser _browser;

    private Browser(IPlaywright playwright, IBrowser browser) => (_playwright, _browser) = (playwright, browser);

    public static string? Path { get; } =
        Firefox ?? Variable(Setting) ?? Installed.Find("chromium", "chromium-browser", "google-chrome");

    /// <summary>The path of a Firefox to use in place of Chromium, or null.</summary>
    private static string? Firefox => Variable("DYNAMO_FIREFOX");

    public static async Task<Browser> StartAsync()
    {
        Assertions.SetDefaultExpectTimeout(LimitMs);
        var playwright = await Playwright.CreateAsync();
        return new Browser(playwright, await (Firefox is null ? LaunchChromiumAsync(playwright) : LaunchFirefoxAsync(playwright)));
    }

    private static Task<IBrowser> LaunchChromiumAsync(IPlaywright playwright)
    {
        // Chromium's sandbox does not work for root.
        string[] arguments = Environment.IsPrivilegedProcess ? [.. Quiet, "--no-sandbox"] : Quiet;
        return playwright.Chromium.LaunchAsync(new() { ExecutablePath = Path, Args = arguments });
    }

    private static Task<IBrowser> LaunchFirefoxAsync(IPlaywright playwright) => playwright.Firefox.LaunchAsync(new()
    {
        ExecutablePath = Path,
        // This channel drives a stock Firefox by WebDriver BiDi. The default one needs Playwright's patched build.
        Channel = "moz-firefox",
        FirefoxUserPrefs = new Dictionary<string, object> { ["network.dns.disabled"] = true, ["network.proxy.type"] = 0 },
    });

    private static string? Variable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    /// <summary>Opens a page; an error in its script, and a request that its content policy refuses, fail the test when <paramref name="errors"/> is looked at.</summary>
    public async Task<IPage> OpenAsync(
        string address, List<string> errors, ColorScheme scheme = ColorScheme.Light, int width = 1280, string? token = null)
    {
        var context = await _browser.NewContextAsync(new BrowserNewContextOptions
        {
            ColorScheme = scheme,
            ViewportSize = new ViewportSize { Width = width, Height = 900 },
            HttpCredentials = token is null ? null : new() { Username = "any", Password = token },
            // The browser does not know a test's CA.
            IgnoreHTTPSErrors = token is not null,
        });
        context.SetDefaultTimeout(LimitMs);
        var page = await context.NewPageAsync();
        page.PageError += (_, error) => errors.Add(error);
        page.Console += (_, said) => errors.AddRange(said.Text.Contains("Content Security Policy", StringComparison.Ordinal) ? [said.Text] : []);
        await page.GotoAsync(address);
        return page;
    }

    /// <summary>Closes all pages: an open one draws each second.</summary>
    public Task CloseAllAsync() => Task.WhenAll(_browser.Contexts.Select(c => c.CloseAsync()));

    public async ValueTask DisposeAsync()
    {
        await _browser.DisposeAsync();
        _playwright.Dispose();
    }
}
