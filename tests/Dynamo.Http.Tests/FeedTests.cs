using System.Net.ServerSentEvents;
using System.Text.Json;

namespace Dynamo.Http.Tests;

public sealed class FeedTests(HttpNode node) : IClassFixture<HttpNode>
{
    [Fact]
    public async Task A_stream_gives_every_key_and_resumes_with_the_later_changes()
    {
        await node.PutAsync("/buckets/shop/keys/a", "apple");
        await FeedReader.SetAsync(node, "shop", "24h");
        await node.PutAsync("/buckets/shop/keys/a", "pear");
        await node.PutAsync("/buckets/shop/keys/%FF?sort=7", "tea");
        await node.PostAsync("/buckets/shop/counters/likes");

        var (changes, cursor) = await ReadAsync("shop", "");
        Assert.Equal(3, changes.Length);
        Assert.Equal(2, Find(changes, "\"a\"").GetProperty("values").GetArrayLength());
        Assert.Equal("7", Find(changes, """{"base64":"/w=="}""").GetProperty("sort").GetString());
        Assert.Equal(1, Find(changes, "\"likes\"").GetProperty("data")[0].GetProperty("value").GetInt32());
        Assert.DoesNotContain(changes, change => change.TryGetProperty("gone", out _));

        var context = ("X-Dynamo-Context", Find(changes, "\"a\"").GetProperty("context").GetString()!);
        Assert.Equal(200, (await node.SendAsync("DELETE", "/buckets/shop/keys/a", null, context)).Status);
        (changes, _) = await ReadAsync("shop", $"&from={cursor}");
        Assert.True(Find([Assert.Single(changes)], "\"a\"").GetProperty("gone").GetBoolean());

        static JsonElement Find(JsonElement[] all, string key) => all.Single(c => c.GetProperty("key").GetRawText() == key);
    }

    [Fact]
    public async Task An_open_stream_gets_the_changes_of_its_prefix_until_a_problem_ends_it()
    {
        await FeedReader.SetAsync(node, "open", "1h");
        await node.PutAsync("/buckets/open/keys/user-old", "v");
        // Until the index is built, old keys may arrive too.
        await ReadAsync("open", "");
        using var feed = await FeedReader.OpenAsync(node, "open", "from=now&prefix=user-");
        await node.PutAsync("/buckets/open/keys/other", "v");
        await node.PutAsync("/buckets/open/keys/user-new", "v");
        Assert.Equal("user-new", (await feed.NextAsync("key")).GetString());

        await FeedReader.SetAsync(node, "open", "30m");
        // Ends the wait of the stream's poll.
        await node.PutAsync("/buckets/open/keys/user-late", "v");
        Assert.Equal("cursor-expired", (await feed.NextAsync("problem")).GetProperty("code").GetString());
        Assert.Equal("", await feed.RestAsync());
    }

    [Fact]
    public async Task A_failure_before_the_first_page_is_a_problem_with_its_code()
    {
        await AssertProblemAsync("", 400, "no-feed");
        await FeedReader.SetAsync(node, "bad", "1h");
        var (_, cursor) = await ReadAsync("bad", "");
        foreach (var query in new[] { "from=yesterday", $"from={cursor[..^6]}", $"from={cursor}&prefix=other" })
            await AssertProblemAsync(query, 400, "bad-cursor");
        foreach (var query in new[] { "from=", "until-caught-up=1", "since=now" })
            await AssertProblemAsync(query, 400, "bad-request");
        await FeedReader.SetAsync(node, "bad", "off");
        await FeedReader.SetAsync(node, "bad", "1h");
        await AssertProblemAsync($"from={cursor}", 410, "cursor-expired");

        async Task AssertProblemAsync(string query, int status, string code)
        {
            var got = await node.GetAsync($"/buckets/bad/changes?{query}");
            HttpNode.AssertProblem(got, status, "");
            Assert.Equal(code, got.Json.GetProperty("code").GetString());
        }
    }

    [Fact]
    public async Task Server_sent_events_resume_at_the_last_id_and_carry_problems()
    {
        await FeedReader.SetAsync(node, "events", "1h");
        await node.PutAsync("/buckets/events/keys/a", "apple\n\nid: forged");
        var events = await EventsAsync("");
        Assert.Equal("apple\n\nid: forged", Assert.Single(events, IsChange).Data.GetProperty("values")[0].GetString());
        Assert.Equal(("cursor", events[^1].Data.GetProperty("cursor").GetString()), (events[^1].EventType, events[^1].EventId));

        await node.PutAsync("/buckets/events/keys/b", "pear");
        var resumed = await EventsAsync(events[^1].EventId!);
        Assert.Equal("b", Assert.Single(resumed, IsChange).Data.GetProperty("key").GetString());
        Assert.NotNull(resumed[0].EventId);
        var problem = Assert.Single(await EventsAsync("damaged"));
        Assert.Equal("damaged", problem.EventId);
        Assert.Equal(("problem", "bad-cursor"), (problem.EventType, problem.Data.GetProperty("problem").GetProperty("code").GetString()));

        static bool IsChange(SseItem<JsonElement> item) => item.EventType == "message";

        async Task<List<SseItem<JsonElement>>> EventsAsync(string lastId)
        {
            using var http = new HttpClient { DefaultRequestHeaders = { { "Accept", "text/event-stream" }, { "Last-Event-ID", lastId } } };
            using var response = await http.GetAsync($"{node.Address}/buckets/events/changes?from=beginning&until-caught-up=true");
            Assert.Equal(["no"], response.EnsureSuccessStatusCode().Headers.GetValues("X-Accel-Buffering"));
            return await SseParser.Create(await response.Content.ReadAsStreamAsync(), (_, data) => JsonElement.Parse(data))
                .EnumerateAsync().ToListAsync();
        }
    }

    [Fact]
    public async Task Status_and_the_list_of_buckets_show_a_feed()
    {
        Assert.Equal("""{"bucket":"shown","retentionMs":60000}""", (await FeedReader.SetAsync(node, "shown", "1m")).Text);
        Assert.Equal(60_000, (await ShownAsync("status", "feeds")).Single().GetProperty("retentionMs").GetInt64());
        Assert.Equal(60_000, (await ShownAsync("buckets", "buckets")).Single().GetProperty("feedRetentionMs").GetInt64());
        Assert.Equal("""{"bucket":"shown"}""", (await FeedReader.SetAsync(node, "shown", "off")).Text);
        Assert.Empty(await ShownAsync("status", "feeds"));

        async Task<IEnumerable<JsonElement>> ShownAsync(string route, string list) =>
            (await node.GetAsync($"/admin/{route}")).Json.GetProperty(list).EnumerateArray()
                .Where(entry => entry.GetProperty("bucket").GetString() == "shown");
    }

    [Theory]
    [InlineData("""{"bucket":"b"}""", "retention: is missing")]
    [InlineData("""{"retention":"1h"}""", "bucket: is missing")]
    [InlineData("""{"bucket":"","retention":"1h"}""", "bucket:")]
    [InlineData("""{"bucket":"b","retention":"0s"}""", "from 10s to 365d")]
    [InlineData("""{"bucket":"b","retention":"99999999999999999999d"}""", "from 10s to 365d")]
    public async Task An_invalid_setting_is_named(string body, string said) =>
        HttpNode.AssertProblem(await node.PostAsync("/admin/feed", body), 400, said);

    [Fact]
    public async Task The_OpenAPI_document_describes_the_lines()
    {
        var route = (await node.GetAsync("/openapi/v1.json")).Json.GetProperty("paths").GetProperty("/buckets/{bucket}/changes");
        Assert.Contains("#/components/schemas/FeedLine", route.GetRawText(), StringComparison.Ordinal);
    }

    private async Task<(JsonElement[] Changes, string Cursor)> ReadAsync(string bucket, string query)
    {
        var got = await node.GetAsync($"/buckets/{bucket}/changes?until-caught-up=true{query}");
        Assert.Equal((200, "application/x-ndjson"), (got.Status, got.Type));
        JsonElement[] lines = [.. got.Text.TrimEnd('\n').Split('\n').Select(line => JsonElement.Parse(line))];
        Assert.True(lines[^1].GetProperty("caughtUp").GetBoolean());
        return ([.. lines.Where(line => line.TryGetProperty("key", out _))], lines[^1].GetProperty("cursor").GetString()!);
    }
}
