using System.Text.Json;
using System.Text.RegularExpressions;
using Dynamo.Client;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Dynamo.Page.Tests;

/// <summary>An operator browses and explains the keys of a healthy cluster. Each test has its own bucket.</summary>
public sealed class DataBrowserTests(LiveCluster cluster) : IClassFixture<LiveCluster>, IAsyncLifetime
{
    private const string OneValue = "All answering replicas hold the same value";
    private const int PhoneWidth = 360;
    private readonly List<string> _errors = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await cluster.Browser.CloseAllAsync();
        Assert.Empty(_errors);
    }

    [BrowserFact]
    public async Task Bounds_and_sort_keys_are_entered_as_decoded_numbers()
    {
        var tuple = DynamoSortKey.FromParts(DynamoSortKey.FromNumber(20), "new york");
        await PutAsync("bounds", [.. Numbered(300), new { key = "c", sort = tuple.ToString(), value = "v" }]);
        var page = await OpenAsync();
        var rows = page.Locator("#keys li");
        await page.GetByLabel("In bucket").FillAsync("bounds");
        await page.SubmitAsync("#query", ("collection", "c"), ("to", "20"));
        await Expect(page.Locator("#keys .failed")).ToContainTextAsync("Decode encodes numbers");
        await page.SubmitAsync("#query", ("to", "\"o\""));
        await Expect(rows).ToHaveTextAsync(["o"]);
        await page.Locator("#query [type=checkbox]").CheckAsync();

        await page.SubmitAsync("#query", ("collection", "c"), ("from", "10"), ("to", "20"));
        await Expect(rows).ToHaveTextAsync([.. Enumerable.Range(10, 11).Select(i => $"{i}"), "20 · new york"]);

        // The encodings of 21 and 29 begin with that of 20.
        await page.SubmitAsync("#query", ("prefix", "20"), ("from", ""), ("to", "30"));
        await Expect(rows).ToHaveTextAsync(["20", "20 · new york"]);

        await page.SubmitAsync("#question", ("bucket", "bounds"), ("key", "c"), ("sort", "10"));
        await Expect(page.Locator("#answer")).ToContainTextAsync(OneValue);
    }

    [BrowserFact]
    public async Task Each_listed_key_is_explained_and_found_by_the_text_that_shows_it()
    {
        object[] keys = [new { base64 = "/wD+" }, "0xff00fe", "a\nb", @"a\x0ab", "..", "\"q\""];
        string[] shown = ["0xff00fe", "\"0xff00fe\"", @"a\x0ab", @"a\x5cx0ab", "..", "\"\"q\"\""];
        await PutAsync("names", keys.Zip(shown, (key, value) => new { key, value }));
        var page = await OpenAsync();

        foreach (var text in shown)
        {
            await page.SubmitAsync("#question", ("bucket", "names"), ("key", text));
            await Expect(page.Locator("#answer")).ToContainTextAsync(OneValue);
            await page.SubmitAsync("#browse", ("bucket", "names"), ("prefix", text));
            await Expect(page.Locator("#keys li")).ToHaveTextAsync([text]);
            await page.Locator("#keys li button").ClickAsync();
            await Expect(page.Locator("#siblings pre")).ToHaveTextAsync(text);
        }
    }

    [BrowserFact]
    public async Task Numbers_are_encoded_as_the_client_encodes_them_and_every_sort_key_reads_back()
    {
        string[] numbers = ["0", "-0.0", "1.0", "+7", "-12.5", "0.001", "1200", "1.2E+100", "-9e-499", "9007199254740993"];
        var encoded = numbers.Select(number => DynamoSortKey.ParseNumber(number).ToString()).ToArray();
        string[] others = ["10", "001", "a!", "p5010", "p50001", "a!20·!20b", "a b", " ", "x!0Ay", "\t", "0x10", "1e999"];
        var page = await OpenAsync();

        var parsed = await page.EvaluateAsync<string[]>(
            "async all => all.map((await import('./key-text.js')).decodedText.parse)", numbers);
        var readBack = await page.EvaluateAsync<string[]>(
            """
            async all => {
              const { decodedText } = await import('./key-text.js');
              return all.map(decodedText.show).map(decodedText.parse);
            }
            """, encoded.Concat(others).ToArray());

        Assert.Equal(encoded, parsed);
        Assert.Equal(encoded.Concat(others), readBack);
    }

    [BrowserFact]
    public async Task Explain_and_data_link_to_each_other()
    {
        await PutAsync("links", [new { key = new { base64 = "/wD+" }, sort = "p5011", value = "ten" }]);
        var page = await OpenAsync(PhoneWidth);
        await page.SubmitAsync("#question", ("bucket", "links"), ("key", "0xff00fe"), ("sort", "p5011"));

        await page.GetByText("Show its values").PressAsync("Enter");
        await Expect(page.Locator("#siblings pre")).ToHaveTextAsync("ten");
        await Expect(page.Locator("#siblings pre")).ToBeInViewportAsync();

        await page.SubmitAsync("#question", ("key", "another"));
        await Expect(page.Locator("#answer")).ToContainTextAsync("No replica has seen the key");
        await page.GetByText("Explain this key").PressAsync("Enter");
        await Expect(page.Locator("#answer").GetByText(OneValue)).ToBeInViewportAsync();
        await Expect(page.Locator("#question [name=key]")).ToHaveValueAsync("0xff00fe");
    }

    [BrowserFact]
    public async Task The_time_to_live_of_a_shown_value_runs_out()
    {
        await cluster.DoAsync("put", "k", "v", "--bucket", "expiring", "--ttl", "3h");
        var page = await OpenAsync();
        await page.SubmitAsync("#browse", ("bucket", "expiring"));
        await page.Locator("#keys li button").ClickAsync();
        await Expect(page.Locator("#siblings li")).ToContainTextAsync("expires in 3 h");

        await page.Clock.SetFixedTimeAsync(DateTime.UtcNow.AddHours(8));

        await Expect(page.Locator("#siblings li")).ToContainTextAsync("was due to expire 5 h ago");
        await Expect(page.Locator("#siblings")).ToContainTextAsync("Loaded 8 h ago");
    }

    [BrowserFact]
    public async Task The_keys_of_a_bucket_and_the_value_of_a_key_come_into_view_on_a_phone()
    {
        await PutAsync("phone", Enumerable.Range(0, 50).Select(i => new { key = $"{i}", value = "v" }));
        var page = await OpenAsync(PhoneWidth);
        var (bucket, key) = (page.Locator("#buckets").GetByText("phone"), page.Locator("#keys li button").First);

        await ClickAtLowerEdgeAsync(bucket);
        await Expect(key).ToBeInViewportAsync();
        await ClickAtLowerEdgeAsync(key);
        await Expect(page.Locator("#siblings pre")).ToBeInViewportAsync();

        static async Task ClickAtLowerEdgeAsync(ILocator link)
        {
            await link.EvaluateAsync("link => link.scrollIntoView({ block: 'end' })");
            await link.ClickAsync();
        }
    }

    [BrowserFact]
    public async Task Pages_go_both_ways_by_keyboard_and_the_last_one_is_not_empty()
    {
        await PutAsync("paged", Numbered(300));
        var page = await OpenAsync();
        var (first, next) = (page.Locator("#keys li").First, page.GetByText("Next page"));
        await page.Locator("#query [type=checkbox]").CheckAsync();
        await page.GetByLabel("In bucket").FillAsync("paged");
        await page.SubmitAsync("#query", ("collection", "c"));
        await Expect(first).ToHaveTextAsync("0");

        await next.PressAsync("Enter");
        await Expect(first).ToHaveTextAsync("100");
        await Expect(next).ToBeFocusedAsync();
        await page.Keyboard.PressAsync("Enter");
        await Expect(first).ToHaveTextAsync("200");
        await Expect(next).ToBeDisabledAsync();

        // The first stop is Refresh.
        await page.Keyboard.PressAsync("Tab");
        await page.Keyboard.PressAsync("Tab");
        await page.Keyboard.PressAsync("Enter");
        await Expect(first).ToHaveTextAsync("100");
        await page.Keyboard.PressAsync("Enter");
        await Expect(first).ToHaveTextAsync("0");
        await Expect(page.GetByText("Previous page")).ToBeDisabledAsync();

        await page.SubmitAsync("#browse", ("bucket", "paged"));
        await next.ClickAsync();
        await next.ClickAsync();
        await Expect(page.Locator("#keys h3")).ToHaveTextAsync(new Regex("^100 keys on page 3"));
        await Expect(next).ToBeDisabledAsync();
    }

    [BrowserFact]
    public async Task A_list_is_one_tab_stop()
    {
        await PutAsync("stops", Numbered(100));
        var page = await OpenAsync();
        await page.Locator("#query [type=checkbox]").CheckAsync();
        await page.GetByLabel("In bucket").FillAsync("stops");
        await page.SubmitAsync("#query", ("collection", "c"));

        await page.Locator("#keys li button").First.PressAsync("ArrowDown");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator("#siblings h3")).ToHaveTextAsync("stops/c › 1");
        await page.Keyboard.PressAsync("Tab");

        await Expect(page.Locator("#siblings").GetByText("Refresh")).ToBeFocusedAsync();
    }

    [BrowserFact]
    public async Task Decoding_keeps_the_page_and_the_explained_key()
    {
        await PutAsync("decoded", Numbered(300));
        var page = await OpenAsync();
        var (first, decode) = (page.Locator("#keys li").First, page.Locator("#query [type=checkbox]"));
        await page.GetByLabel("In bucket").FillAsync("decoded");
        await page.SubmitAsync("#query", ("collection", "c"), ("from", "p5011"));
        await page.GetByText("Next page").ClickAsync();
        await Expect(first).ToHaveTextAsync("p50211");
        await page.SubmitAsync("#question", ("bucket", "decoded"), ("key", "c"), ("sort", "p5011"));
        await Expect(page.Locator("#answer")).ToContainTextAsync("decoded/c › p5011");

        await decode.CheckAsync();

        await Expect(first).ToHaveTextAsync("110");
        await Expect(page.Locator("#query [name=from]")).ToHaveValueAsync("10");
        await Expect(page.Locator("#question [name=sort]")).ToHaveValueAsync("10");
        await Expect(page.Locator("#answer")).ToContainTextAsync("decoded/c › 10");
        await Expect(page.Locator("#answer")).ToContainTextAsync(OneValue);
    }

    [BrowserFact]
    public async Task Top_keys_are_spelt_like_all_others()
    {
        object[] keys = [new { base64 = "/wD+" }, "0xff00fe", "a\nb"];
        await PutAsync("top", keys.Select(key => new { key, value = new string('x', 50_000) }));
        var page = await OpenAsync();

        await page.Locator("#top-details summary").PressAsync("Enter");

        var largest = page.Locator("#top-lists table", new() { HasText = "Largest records" });
        foreach (var shown in (string[])["top/0xff00fe", "top/\"0xff00fe\"", @"top/a\x0ab"])
            await Expect(largest.GetByText(shown, new() { Exact = true })).ToBeVisibleAsync();
    }

    /// <summary>The items 0, 1, 2 and so on of the collection c.</summary>
    private static IEnumerable<object> Numbered(int count) =>
        Enumerable.Range(0, count).Select(i => new { key = "c", sort = DynamoSortKey.FromNumber(i).ToString(), value = "v" });

    private Task PutAsync(string bucket, IEnumerable<object> items) =>
        cluster.ImportAsync(bucket, items.Select(item => JsonSerializer.Serialize(item)));

    private async Task<IPage> OpenAsync(int width = 1280)
    {
        var page = await cluster.Browser.OpenAsync(cluster.PageOf("n1"), _errors, width: width);
        await Expect(page.Locator("#dial .arc").First).ToBeVisibleAsync();
        return page;
    }
}
