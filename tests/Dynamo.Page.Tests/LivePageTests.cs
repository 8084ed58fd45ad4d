using System.Net.Http.Json;
using Deque.AxeCore.Playwright;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Dynamo.Page.Tests;

/// <summary>An operator looks at a cluster. The tests share it, and run in any order: a fourth node may be there, and down.</summary>
public sealed class LivePageTests(LiveCluster cluster) : IClassFixture<LiveCluster>, IAsyncLifetime
{
    private readonly List<string> _errors = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => cluster.Browser.CloseAllAsync();

    [BrowserFact]
    public async Task A_join_and_a_crash_are_seen_and_the_page_of_the_crashed_node_leads_to_another()
    {
        var page = await OpenAsync();
        await Expect(page.Locator("#headline")).ToHaveTextAsync("All 3 nodes are up");
        await cluster.DoAsync("up", "--add", "1", "--detach");
        await cluster.DoAsync("admin", "join", cluster.AddressOf("n4"));
        await Expect(page.Locator("#troubles")).ToContainTextAsync("Staged: join n4");
        await Expect(page.Locator("#nodes [data-node=n4]")).ToContainTextAsync("joining");
        await cluster.DoAsync("admin", "commit");
        await Expect(page.Locator("#dial .up[data-node=n4]")).ToHaveCountAsync(1);

        var served = await OpenAsync(node: "n4");
        await Expect(served.Locator("#served")).ToHaveTextAsync("served by n4");
        cluster.Kill("n4");
        await Expect(page.Locator("#headline")).ToHaveTextAsync("n4 is down");
        await Expect(page.Locator("#service")).ToContainTextAsync("Requests are still served");
        await Expect(page.Locator("#nodes [data-node=n4]")).ToContainTextAsync("down");
        await Expect(page.Locator("#dial .down[data-node=n4]")).ToHaveCountAsync(1);
        await Expect(served.Locator("#headline")).ToHaveTextAsync("n4, which serves this page, is unreachable");
        await served.Locator("#elsewhere").GetByText("n1").ClickAsync();
        await Expect(served.Locator("#headline")).ToHaveTextAsync("n4 is down");
        await Expect(served.Locator("#buckets")).ToContainTextAsync("Sizes are estimates: no response from n4.");
        Assert.Empty(_errors);
    }

    [BrowserFact]
    public async Task The_table_of_buckets_says_how_old_its_counts_are()
    {
        var page = await OpenAsync();
        var age = page.Locator("#buckets");
        await Expect(age).ToContainTextAsync(" s ago");

        await page.Clock.SetFixedTimeAsync(DateTime.UtcNow.AddHours(5));
        await Expect(age).ToContainTextAsync("Loaded 5 h ago");

        await age.GetByText("Refresh").ClickAsync();
        await Expect(age).ToContainTextAsync("Loaded 0 s ago");
        Assert.Empty(_errors);
    }

    [BrowserFact]
    public async Task Top_keys_stay_text()
    {
        const string key = "<img src=top>";
        await cluster.DoAsync("put", key, new string('x', 20_000));
        var page = await OpenAsync();
        await page.Locator("#top-details summary").PressAsync("Enter");
        await Expect(page.Locator("#top-lists table", new() { HasText = "Largest records" })).ToContainTextAsync(key);
        await Expect(page.Locator("img")).ToHaveCountAsync(0);
        Assert.Empty(_errors);
    }

    [BrowserFact]
    public async Task An_index_is_shown_with_its_state_and_its_unreadable_values()
    {
        await cluster.DoAsync("put", "ada", """{"<b>city":"Oslo"}""", "--bucket", "people");
        await cluster.DoAsync("put", "bad", "?", "--bucket", "people");
        await cluster.DoAsync("admin", "index", "people", "place", "--path", "<b>city");
        var page = await OpenAsync();

        await Expect(page.Locator("#indexes tbody tr")).ToContainTextAsync("peopleplace<b>citycurrent1");
        Assert.StartsWith(
            "ada\t\t{", await cluster.DoAsync("find", "place", "Oslo", "--bucket", "people"), StringComparison.Ordinal);
        await cluster.DoAsync("admin", "drop-index", "people", "place");
        await Expect(page.Locator("#indexes")).ToBeEmptyAsync();
        Assert.Empty(_errors);
    }

    [BrowserFact]
    public async Task An_index_is_looked_up_and_its_entries_are_no_bucket_and_json_is_indented()
    {
        await cluster.DoAsync("put", "o1", """{"state":"<img>","n":[9007199254740993,{}],"t":"a,\":{"}""", "--bucket", "tasks");
        await cluster.DoAsync("admin", "index", "tasks", "state", "--path", "state");
        await cluster.DoAsync("admin", "index", "tasks", "wrong", "--path", "State");
        foreach (var index in (string[])["state", "wrong"])
            await cluster.DoAsync("find", index, "<img>", "--bucket", "tasks", "--catch-up", "--timeout", "50s");
        var page = await OpenAsync();
        await Expect(page.Locator("#buckets")).ToContainTextAsync("The entries of indexes take another");
        await Expect(page.Locator("#buckets table")).Not.ToContainTextAsync("indexes.");

        await page.GetByLabel("In bucket").FillAsync("tasks");
        await page.Locator("#lookup [name=term]").FillAsync("<img>");
        await LookUpAsync("state");
        await page.Locator("#keys li").GetByText("o1").PressAsync("Enter");
        const string indented = """
            {
              "state": "<img>",
              "n": [
                9007199254740993,
                {}
              ],
              "t": "a,\":{"
            }
            """;
        Assert.Equal(indented.ReplaceLineEndings("\n"), await page.Locator("#siblings pre").TextContentAsync());
        await Expect(page.Locator("#data img")).ToHaveCountAsync(0);
        await LookUpAsync("wrong");
        await Expect(page.Locator("#keys")).ToContainTextAsync("no record has the field State, but some have state");
        await LookUpAsync("none");
        await Expect(page.Locator("#keys .failed")).ToContainTextAsync("its declared indexes: state, wrong");

        foreach (var index in (string[])["state", "wrong"]) await cluster.DoAsync("admin", "drop-index", "tasks", index);
        Assert.Empty(_errors);

        async Task LookUpAsync(string index)
        {
            await page.Locator("#lookup [name=index]").FillAsync(index);
            await page.Keyboard.PressAsync("Enter");
        }
    }

    [BrowserFact]
    public async Task Latency_curves_stay_between_the_lines_of_their_axis()
    {
        var page = await OpenAsync();
        var outside = await page.EvaluateAsync<double[]>(
            """
            async () => {
              const { charts } = await import('./charts.js');
              const heights = (chart, kind) => [...chart.querySelectorAll(kind)].map(path => parseFloat(path.getAttribute('d').split(' ')[1]));
              return [0.01, 5, 60, 100, 724, 2896].filter(p99Ms => {
                const all = { perSecond: 1, failedPerSecond: 0, p50Ms: p99Ms, p99Ms, p999Ms: p99Ms };
                return charts([{ at: 0, all, nodes: { n1: all } }], ['n1'], 300, null).slice(1).some(chart => {
                  const grid = heights(chart, '.grid');
                  return !heights(chart, '.line').every(y => y >= Math.min(...grid) - 0.1 && y <= Math.max(...grid) + 0.1);
                });
              });
            }
            """);
        Assert.Empty(outside);
    }

    [BrowserFact]
    public async Task The_red_banner_says_which_requests_are_served()
    {
        var page = await OpenAsync();
        await SaysAsync("xuu", 0, "Requests are still served");
        await SaysAsync("xuu", 5, "Some requests fail, .* 25 of 500 requests failed");
        await SaysAsync("xxu", 0, "Reads and writes fail");
        await SaysAsync("xxuu", 0, "Gets are still served, but listings fail.* Writes are still served");
        await SaysAsync("xxxuu", 0, "The keys of 1 partition are out of reach");
        await SaysAsync("ffu", 0, "Reads are still served. Writes fail");

        // A letter for each node: x is down, f has a failed store, and u is up. The first three own the only partition.
        async Task SaysAsync(string states, int failed, string pattern) => Assert.Matches($"^{pattern}", await page.EvaluateAsync<string>(
            """
            async ([states, failedPerSecond]) => {
              const { service } = await import('./service.js');
              const nodes = [...states].map((state, i) =>
                ({ node: `n${i}`, partitions: 1, answers: state !== 'x', report: { storeFailure: state === 'f' ? 'full' : '' } }));
              const live = { status: { nodes }, traffic: { all: { perSecond: 100, failedPerSecond } }, defaultQuorum: { n: 3, r: 2, w: 2 } };
              return service(live, { table: [{ owners: ['n0', 'n1', 'n2'] }] });
            }
            """, new object[] { states, failed }));
    }

    [BrowserFact]
    public async Task Fallbacks_are_named_only_if_the_ring_has_a_spare_node()
    {
        var page = await OpenAsync();
        var endings = await page.EvaluateAsync<string>(
            """
            async () => {
              const { judge } = await import('./verdict.js');
              const ring = { partitions: 1, replicas: 3, table: [{ owners: ['n1', 'n2', 'n3'] }] };
              return [[1, 1, 1], [1, 1, 1, 0], [1, 1, 1, 1]].map(owned => {
                const nodes = owned.map((partitions, i) => ({ node: `n${i + 1}`, partitions, answers: i > 0, unseenBy: [] }));
                return judge({ status: { nodes, staged: [] }, transfers: { left: 0 } }, ring).sentences.at(-1).split('; ')[1];
              }).join(' ');
            }
            """);
        Assert.Equal("no other node can stand in. no other node can stand in. fallbacks take the writes.", endings);
    }

    [BrowserFact]
    [Trait("Level", "Gate")]
    public async Task A_key_is_explained_with_the_keyboard_alone_and_its_name_stays_text()
    {
        const string key = "<img src=x onerror=\"document.body.remove()\">";
        await cluster.DoAsync("put", key, "apple");
        var page = await OpenAsync();
        for (var tabs = 0; await page.EvaluateAsync<string?>("document.activeElement.name") != "key"; tabs++)
        {
            Assert.True(tabs < 40, "the key's field is not reached");
            await page.Keyboard.PressAsync("Tab");
        }
        await page.Keyboard.TypeAsync(key);
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator("#answer")).ToContainTextAsync("All answering replicas hold the same value: a get returns it.");
        await Expect(page.Locator("#answer")).ToContainTextAsync(key);
        await Expect(page.Locator("#dial .pointer")).ToHaveCountAsync(1);
        await Expect(page.Locator("img")).ToHaveCountAsync(0);
        Assert.Empty(_errors);
    }

    [BrowserFact]
    [Trait("Level", "Gate")]
    public async Task Buckets_keys_and_siblings_are_browsed_and_stay_text()
    {
        const string bucket = "<b>a/b";
        await cluster.ImportAsync(bucket,
        [
            """{"key":"x+<img>","value":"<img>","siblings":[{"value":"b","expires":"2099-01-01T00:00:00Z"}]}""",
            """{"key":{"base64":"eCsA/w=="},"value":{"base64":"/v8="},"contentType":"image/png"}""",
            """{"key":"x+n","value":9007199254740993,"type":"counter"}""",
            .. Enumerable.Range(0, 100).Select(i => $$"""{"key":"{{i}}","value":""}"""),
        ]);
        var page = await OpenAsync();
        var methods = new HashSet<string>();
        page.Request += (_, request) => methods.Add(request.Method);
        var (row, cards) = (page.Locator("#buckets tr", new() { HasText = bucket }), page.Locator("#siblings li"));
        await Expect(row).ToContainTextAsync("N 3, R 2, W 2");
        // It is an estimate if the fourth node is down.
        Assert.InRange(int.Parse(await row.Locator("td").First.InnerTextAsync()), 85, 120);
        await row.GetByText(bucket).PressAsync("Enter");
        await Expect(page.Locator("#keys li")).ToHaveCountAsync(100);
        await page.GetByText("Next page").PressAsync("Enter");
        await Expect(page.Locator("#keys h3")).ToHaveTextAsync("3 keys on page 2, in hash order");

        await page.GetByLabel("Prefix").FillAsync("x+");
        await page.Keyboard.PressAsync("Enter");
        await Expect(page.Locator("#keys li")).ToHaveTextAsync(["0x782b00ff", "x+<img>", "x+n"]);
        await page.GetByText("0x782b00ff").PressAsync("Enter");
        await Expect(cards.Locator("*")).ToHaveTextAsync(["binary · image/png · 2 B · never expires", "fe ff"]);
        await page.GetByText("x+n").PressAsync("Enter");
        await Expect(cards).ToContainTextAsync("9007199254740993");
        await page.GetByText("x+<img>").PressAsync("Enter");
        await Expect(cards.Filter(new() { HasText = "expires in" }).Locator("pre")).ToHaveTextAsync("b");
        await Expect(cards.Filter(new() { HasText = "never expires" }).Locator("pre")).ToHaveTextAsync("<img>");
        Assert.True(await cards.EvaluateAllAsync<bool>("([a, b]) => a.offsetTop === b.offsetTop"));
        await Expect(page.Locator("#data img, #data b")).ToHaveCountAsync(0);

        await page.SetViewportSizeAsync(360, 900);
        Assert.Empty((await page.Locator("#data").RunAxe()).Violations.Select(violation => violation.Help));
        Assert.Equal(360, await page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
        Assert.Equal(["GET"], methods);
        Assert.Empty(_errors);
    }

    [BrowserFact]
    public async Task Items_are_listed_opened_and_queried_and_stay_text()
    {
        object[] items =
        [
            new { key = new { base64 = "Yf8=" }, sort = new { base64 = "AP8=" }, value = "binary" },
            new { key = "a<b>", sort = "<img>+", value = "markup" },
            new { key = "n", sort = "n498874~ new!20york\u202e p5021", value = "tuple" },
            .. Enumerable.Range(0, 102).Select(i => new { key = "c/d", sort = $"{i:000}", value = $"order {i}" }),
        ];
        using var http = new HttpClient();
        (await http.PostAsJsonAsync($"{cluster.PageOf("n1")}buckets/orders/batch-put", new { items }))
            .EnsureSuccessStatusCode();
        var page = await OpenAsync();
        var (rows, value) = (page.Locator("#keys li"), page.Locator("#siblings pre"));
        await page.GetByLabel("In bucket").FillAsync("orders");
        await page.GetByLabel("Prefix").FillAsync("a");
        await page.Keyboard.PressAsync("Enter");
        await Expect(rows).ToHaveTextAsync(["0x61ff › 0x00ff", "a<b> › <img>+"]);
        await rows.GetByText("<img>+").PressAsync("Enter");
        await Expect(value).ToHaveTextAsync("markup");
        await Expect(page.Locator("#data img, #data b")).ToHaveCountAsync(0);
        await rows.GetByText("0x61ff").PressAsync("Enter");
        await Expect(page.Locator("#keys h3")).ToHaveTextAsync("1 item of 0x61ff");
        await rows.GetByText("0x00ff").PressAsync("Enter");
        await Expect(value).ToHaveTextAsync("binary");

        await page.Locator("#query select").SelectOptionAsync("Descending");
        await QueryAsync("collection", "c/d");
        await page.GetByText("Next page").PressAsync("Enter");
        await Expect(rows).ToHaveTextAsync(["001", "000"]);
        await QueryAsync("prefix", "01");
        await QueryAsync("from", "018");
        await Expect(rows).ToHaveTextAsync(["019", "018"]);
        await rows.GetByText("018").PressAsync("Enter");
        await Expect(value).ToHaveTextAsync("order 18");
        await QueryAsync("to", "0");
        await Expect(page.Locator("#keys .failed")).ToContainTextAsync("the lower bound is above the upper bound");
        await page.Locator("#query").GetByLabel("Decode numbers and tuples").CheckAsync();
        foreach (var field in (string[])["prefix", "from", "to"]) await page.Locator($"#query [name={field}]").FillAsync("");
        await QueryAsync("collection", "n");
        await Expect(rows).ToHaveTextAsync(["-12.5 · new york\\u202e · 100"]);
        Assert.Empty(_errors);

        async Task QueryAsync(string field, string text)
        {
            await page.Locator($"#query [name={field}]").FillAsync(text);
            await page.Keyboard.PressAsync("Enter");
        }
    }

    [BrowserFact]
    public async Task The_keyboard_chooses_a_node_and_a_moment()
    {
        var page = await OpenAsync();
        await page.Locator("#legend button", new() { HasText = "n2" }).FocusAsync();
        await Expect(page.Locator("#hub")).ToContainTextAsync("of the data");
        await Expect(page.Locator("#dial [data-node=n2]").First).ToHaveCSSAsync("opacity", "1");
        await Expect(page.Locator("#dial [data-node=n1]").First).ToHaveCSSAsync("opacity", "0.12");
        await page.Keyboard.PressAsync("Escape");
        await Expect(page.Locator("#dial [data-node=n1]").First).ToHaveCSSAsync("opacity", "1");
        await page.Locator("#plots").PressAsync("ArrowLeft");
        await Expect(page.Locator("#plots .moment")).ToHaveCountAsync(3);
        Assert.Empty(_errors);
    }

    [BrowserFact]
    public async Task The_charts_are_live_again_when_the_focus_leaves_them()
    {
        var page = await OpenAsync();
        await page.Locator("#plots").PressAsync("ArrowLeft");
        await Expect(page.Locator("#plots .moment")).ToHaveCountAsync(3);

        await page.Keyboard.PressAsync("Tab");

        await Expect(page.Locator("#plots .moment")).ToHaveCountAsync(0);
        Assert.Empty(_errors);
    }

    [BrowserFact]
    public async Task The_page_is_accessible_in_both_schemes_and_fits_a_phone()
    {
        foreach (var (scheme, width) in new[] { (ColorScheme.Light, 360), (ColorScheme.Dark, 1280) })
        {
            var page = await OpenAsync(scheme, width);
            var found = await page.RunAxe();
            Assert.True(found.Violations.Length == 0, string.Join("; ", found.Violations.Select(v => $"{scheme}: {v.Help}: {string.Join(", ", v.Nodes.Select(n => n.Html))}")));
            Assert.Equal(width, await page.EvaluateAsync<int>("document.documentElement.scrollWidth"));
        }
        Assert.Empty(_errors);
    }

    [BrowserFact]
    public async Task More_tabs_than_a_browser_has_connections_show_the_cluster()
    {
        var first = await OpenAsync();
        for (var tabs = 1; tabs < 8; tabs++)
        {
            var tab = await first.Context.NewPageAsync();
            await tab.GotoAsync(cluster.PageOf("n1"));
            await Expect(tab.Locator("#dial .arc").First).ToBeVisibleAsync();
        }
        Assert.Empty(_errors);
    }

    [BrowserFact]
    public async Task The_reference_shows_the_routes_without_any_other_server()
    {
        var page = await OpenAsync();
        await page.GetByText("API reference").ClickAsync();
        await Expect(page.GetByText("Reads a key").First).ToBeVisibleAsync();
        Assert.Empty(_errors);
    }

    private async Task<IPage> OpenAsync(ColorScheme scheme = ColorScheme.Light, int width = 1280, string node = "n1")
    {
        var page = await cluster.Browser.OpenAsync(cluster.PageOf(node), _errors, scheme, width);
        await Expect(page.Locator("#dial .arc").First).ToBeVisibleAsync();
        return page;
    }
}
