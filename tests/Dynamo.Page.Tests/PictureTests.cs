using System.Runtime.CompilerServices;
using Dynamo.Client;
using Dynamo.Cluster.Tests;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Dynamo.Page.Tests;

/// <summary>Takes the manual's pictures of the live page from a real cluster, when it is asked to.</summary>
public sealed class PictureTests : IAsyncLifetime
{
    private readonly LiveCluster _cluster = new("--nodes", "5");
    private readonly CancellationTokenSource _ended = new();
    private readonly List<string> _errors = [];

    public Task InitializeAsync() => _cluster.InitializeAsync();

    public async Task DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _ended.Dispose();
    }

    [PicturesFact]
    public async Task The_pictures_of_the_live_page_are_taken()
    {
        await using var client = await Cli.ConnectAsync(_cluster.AddressOf("n1"));
        var load = LoadAsync(client);
        var page = await _cluster.Browser.OpenAsync(_cluster.PageOf("n1"), _errors);
        var dark = await _cluster.Browser.OpenAsync(_cluster.PageOf("n2"), _errors, ColorScheme.Dark);
        await Expect(page.Locator("#headline")).ToHaveTextAsync("All 5 nodes are up");
        await FillChartsAsync(page);
        await TakeAsync(page, "live-page");

        await client.PutAsync("cart:1", "apple"u8.ToArray(), DynamoContext.None);
        await client.PutAsync("cart:1", "pear"u8.ToArray(), DynamoContext.None);
        var asking = await _cluster.Browser.OpenAsync(_cluster.PageOf("n3"), _errors);
        await asking.Locator("[name=key]").FillAsync("cart:1");
        await asking.Locator("#question button").ClickAsync();
        await Expect(asking.Locator("#answer table")).ToBeVisibleAsync();
        await SaveAsync(asking, await asking.Locator("#explain").ScreenshotAsync(), "live-page-key");

        await _cluster.DoAsync("up", "--add", "1", "--detach");
        await _cluster.DoAsync("admin", "join", _cluster.AddressOf("n6"));
        await _cluster.DoAsync("admin", "commit");
        await Expect(page.Locator("#dial .coming").First).ToBeVisibleAsync();
        await Expect(page.Locator("#transfers table")).ToContainTextAsync("receiving");
        await TakeAsync(page, "live-page-joining");
        await Expect(page.Locator("#transfers")).ToContainTextAsync("No transfers in progress.");

        _cluster.Kill("n4");
        await Expect(dark.Locator("#headline")).ToHaveTextAsync("n4 is down");
        await Expect(dark.Locator("#hints tbody tr").Nth(3)).ToBeVisibleAsync();
        await TakeAsync(dark, "live-page-down");
        await _ended.CancelAsync();
        await load;
        Assert.Empty(_errors);
    }

    private async Task LoadAsync(DynamoClient client)
    {
        using var turns = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        try
        {
            for (var i = 0; await turns.WaitForNextTickAsync(_ended.Token); i = (i + 1) % 2000)
                await client.PutAsync($"order:{i}", new byte[2000], (await client.GetAsync($"order:{i}", cancellation: _ended.Token)).Context, cancellation: _ended.Token);
        }
        catch (OperationCanceledException)
        {
            // All pictures are taken.
        }
    }

    /// <summary>Waits for a minute of figures: the table has a row for each ten seconds.</summary>
    private static async Task FillChartsAsync(IPage page)
    {
        var table = page.Locator("#history");
        await table.Locator("summary").ClickAsync();
        await Expect(table.Locator("tbody tr")).ToHaveCountAsync(6, new() { Timeout = 120_000 });
        await table.Locator("summary").ClickAsync();
    }

    private static async Task TakeAsync(IPage page, string name) => await SaveAsync(page, await page.ScreenshotAsync(new() { FullPage = true }), name);

    /// <summary>Saves a picture as WebP, which has half the size. An empty page encodes it: the live page's own policy refuses such an image.</summary>
    internal static async Task SaveAsync(IPage page, byte[] png, string name, [CallerFilePath] string here = "")
    {
        var empty = await page.Context.NewPageAsync();
        var encoded = await empty.EvaluateAsync<string>(
            """
            async png => {
              const image = new Image();
              image.src = `data:image/png;base64,${png}`;
              await image.decode();
              const canvas = Object.assign(document.createElement('canvas'), { width: image.width, height: image.height });
              canvas.getContext('2d').drawImage(image, 0, 0);
              return canvas.toDataURL('image/webp', 0.85).split(',')[1];
            }
            """, Convert.ToBase64String(png));
        await empty.CloseAsync();
        await File.WriteAllBytesAsync(Path.Combine(Path.GetDirectoryName(here)!, "..", "..", "docs", "images", $"{name}.webp"), Convert.FromBase64String(encoded));
    }
}

/// <summary>Writes files of the documentation, and so runs only when DYNAMO_WRITE_DOCS is 1.</summary>
public sealed class PicturesFactAttribute : FactAttribute
{
    public PicturesFactAttribute() => Skip = Browser.Path is null ? "there is no chromium"
        : IsAsked ? null : "DYNAMO_WRITE_DOCS=1 takes the manual's pictures of the live page";

    public static bool IsAsked => Environment.GetEnvironmentVariable("DYNAMO_WRITE_DOCS") == "1";
}
