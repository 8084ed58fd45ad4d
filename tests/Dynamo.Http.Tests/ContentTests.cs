using System.Text;

namespace Dynamo.Http.Tests;

public sealed class ContentTests(HttpNode node) : IClassFixture<HttpNode>
{
    private const string Json = "application/json", Bytes = "application/octet-stream";
    private const string Wrapper = "application/vnd.dynamo.key+json";
    private readonly string _path = $"/buckets/b/keys/{Guid.NewGuid()}";

    [Fact]
    public async Task Overwrite_replaces_all_siblings_and_their_types()
    {
        var first = await PutAsync("image/png");
        await PutAsync("image/gif");
        await PutAsync(null, query: "?overwrite=True");
        var got = await node.GetAsync(_path);
        Assert.Equal((200, Bytes), (got.Status, got.Type));
        HttpNode.AssertProblem(
            await node.PutAsync($"{_path}?overwrite=true", "v", ("X-Dynamo-Context", first.Context)), 400, "give one");
    }

    [Theory]
    [InlineData("text/plain; name=é", null, "the content type must be printable ASCII")]
    [InlineData("multipart/related; start=LONG; boundary=b", null, "255 is the limit")]
    [InlineData("text/plain", "LONG", "the content encoding has 256 characters")]
    public async Task A_header_that_cannot_be_stored_fails_the_put(string type, string? encoding, string reason)
    {
        var tooLong = new string('a', 256);
        HttpNode.AssertProblem(await PutAsync(type.Replace("LONG", tooLong), encoding: encoding?.Replace("LONG", tooLong)), 400, reason);
        Assert.Equal(404, (await node.GetAsync(_path)).Status);
    }

    [Fact]
    public async Task A_tab_in_a_header_is_stored_as_a_space()
    {
        await PutAsync("text/plain;\tcharset=utf-8");
        Assert.Equal("text/plain; charset=utf-8", Header(await node.GetAsync(_path), "Content-Type"));
    }

    [Theory]
    [InlineData("text/html; charset=koi8-r", "text/html,*/*;q=0.8", "text/html; charset=koi8-r")]
    [InlineData("image/svg+xml", "image/*, application/json;q=0.5", "image/svg+xml")]
    [InlineData(Json, "application/json, text/plain, */*", Json)]
    [InlineData(Json, Json, Json)]
    [InlineData("application/ld+json", Json, "application/ld+json")]
    [InlineData("application/x-www-form-urlencoded", Json, "application/x-www-form-urlencoded")]
    [InlineData(Json, $"{Wrapper};q=0.5, {Json}", Json)]
    [InlineData("image/png", $"{Wrapper};q=0", "image/png")]
    [InlineData("image/png", Bytes, Bytes)]
    [InlineData("text/html", "text/plain", "text/plain; charset=utf-8")]
    [InlineData("no media type", "*/*", "no media type")]
    [InlineData("a / b", "*/*", "a / b")]
    public async Task A_value_is_served_with_its_type_in_a_sandbox(string stored, string accept, string expected)
    {
        await PutAsync(stored);
        var got = await node.GetAsync(_path, ("Accept", accept));
        Assert.Equal(("v", expected), (got.Text, Header(got, "Content-Type")));
        Assert.StartsWith("sandbox; default-src 'none'", Header(got, "Content-Security-Policy"));
        Assert.Equal("nosniff", Header(got, "X-Content-Type-Options"));
    }

    [Theory]
    [InlineData(Wrapper)]
    [InlineData($"{Wrapper}, {Json};q=0.9")]
    [InlineData($"{Json};q=0.9, {Wrapper}")]
    [InlineData($"*/*, {Wrapper}")]
    public async Task A_request_that_names_the_wrapper_gets_it_for_one_value_and_for_siblings(string accept)
    {
        foreach (var (status, siblings) in new[] { (200, 1), (300, 2) })
        {
            await PutAsync(Json);
            var got = await node.GetAsync(_path, ("Accept", accept));
            Assert.Equal((status, Wrapper), (got.Status, got.Type));
            Assert.Equal(siblings, got.Json.GetProperty("values").GetArrayLength());
        }
    }

    [Fact]
    public async Task Each_sibling_keeps_its_type_encoding_and_TTL()
    {
        await PutAsync("text/csv", "gzip", "?ttl=1h");
        var head = await node.SendAsync("HEAD", _path, null);
        Assert.Equal("gzip", Header(head, "Content-Encoding"));
        Assert.InRange(long.Parse(Header(head, "X-Dynamo-TTL-Ms")), 3_500_000, 3_601_000);

        await PutAsync(null);
        var both = await node.GetAsync(_path);
        Assert.Matches(
            """metadata":\[{"contentType":"text/csv","contentEncoding":"gzip","ttlMs":\d{7}},{}]""", both.Text);
        Assert.Equal("", Header(both, "Content-Encoding") + Header(both, "X-Dynamo-TTL-Ms"));
        var parts = await node.GetAsync(_path, ("Accept", "multipart/mixed"));
        Assert.Contains("Content-Type: text/csv\r\nContent-Encoding: gzip\r\nX-Dynamo-TTL-Ms: 3", parts.Text);
    }

    [Fact]
    public async Task A_data_type_reports_its_TTL()
    {
        await node.PostAsync("/buckets/b/counters/ttl?ttl=1h");
        Assert.Matches(@"^3\d{6}$", Header(await node.GetAsync("/buckets/b/counters/ttl"), "X-Dynamo-TTL-Ms"));
    }

    [Theory]
    [InlineData("?update=true", @"^3\d{6}$")]
    [InlineData("?update=true&ttl=10m", @"^[56]\d{5}$")]
    [InlineData("", "^$")]
    public async Task Only_a_put_that_is_an_update_and_names_no_TTL_keeps_the_expiry(string query, string ttlMs)
    {
        var first = await node.PutAsync($"{_path}?update=true&ttl=1h", "a", ("If-None-Match", "*"));
        Assert.Equal(200, (await node.PutAsync(_path + query, "b", ("If-Match", $"\"{first.Context}\""))).Status);
        Assert.Matches(ttlMs, Header(await node.GetAsync(_path), "X-Dynamo-TTL-Ms"));
        HttpNode.AssertProblem(await node.PutAsync($"{_path}?update=true", "c"), 400, "update needs If-Match");
    }

    [Fact]
    public async Task Each_delete_of_a_set_beside_a_busy_writer_removes_the_old_elements()
    {
        for (var round = 0; round < 20; round++)
        {
            var (set, key) = ($"/buckets/b/sets/busy-{round}", $"/buckets/b/keys/busy-{round}");
            await node.PostAsync(set, """{"add":["old"]}""");
            var delete = node.SendAsync("DELETE", key, null);
            await Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
            {
                while (!delete.IsCompleted) await node.PostAsync(set, """{"add":["new"]}""");
            }));
            Assert.Equal(200, (await delete).Status);
            Assert.DoesNotContain("\"old\"", (await node.GetAsync(set)).Text);
        }
    }

    [Fact]
    public async Task The_document_has_its_own_ETag_and_caches_must_revalidate()
    {
        var missing = await node.GetAsync(_path);
        await PutAsync(Json, "gzip", "?ttl=1h");
        var (raw, document) = (await node.GetAsync(_path), await node.GetAsync(_path, ("Accept", Wrapper)));
        Assert.EndsWith("""[{"contentType":"application/json","contentEncoding":"gzip"}]}""", document.Text);
        Assert.Equal("", Header(document, "Content-Encoding"));
        var (tag, rawTag) = (Header(document, "ETag"), Header(raw, "ETag"));
        Assert.Equal(200, (await node.GetAsync(_path, ("If-None-Match", tag))).Status);
        Assert.Equal(200, (await node.GetAsync(_path, ("Accept", Wrapper), ("If-None-Match", rawTag))).Status);
        var same = await node.GetAsync(_path, ("Accept", Wrapper), ("If-None-Match", tag));
        Assert.Equal((304, tag, "Accept"), (same.Status, Header(same, "ETag"), Header(same, "Vary")));
        Assert.All([missing, raw, same], response => Assert.Equal("no-cache", Header(response, "Cache-Control")));
        Assert.Equal(200, (await node.PutAsync(_path, "next", ("If-Match", tag))).Status);
        Assert.Equal(412, (await node.PutAsync(_path, "late", ("If-Match", tag))).Status);
    }

    [Theory]
    [InlineData("utf-8", "\uFEFF", "")]
    [InlineData("utf-16", "\uFEFF", "")]
    [InlineData("utf-16", "", "; charset=utf-16")]
    [InlineData("utf-16BE", "\uFEFF", "; charset=utf-8")]
    [InlineData("utf-32", "\uFEFF", "")]
    [InlineData("latin1", "", "; charset=\"windows-1252\"")]
    [InlineData("utf-8", "\uFEFF", "; charset=iso-8859-1")]
    public async Task JSON_is_read_as_Windows_tools_send_it(string encoding, string bom, string charset)
    {
        await PostAsync(Encoding.GetEncoding(encoding).GetBytes(bom + "{\r\n\"Value\":  \"Zoë\"\r\n}\r\n"), charset);
        Assert.Contains("\"value\":\"Zoë\"", (await node.GetAsync(_path)).Text);
    }

    [Theory]
    [InlineData("{\"value\":\"Zoë\"}", "", 400, "not valid utf-8 at byte 12")]
    [InlineData("{\"value\":\"Zoë\"}", "; charset=ansi", 415, "unknown charset 'ansi'")]
    [InlineData("'{value:a}'", "", 400, "the shell changed the quotes")]
    [InlineData("\u001f\u008b", "", 400, "send uncompressed UTF-8")]
    public async Task Unreadable_JSON_gets_its_cause(string body, string charset, int status, string cause) =>
        HttpNode.AssertProblem(await PostAsync(Encoding.Latin1.GetBytes(body), charset), status, cause);

    private static string Header(Answered response, string name) =>
        response.Message.Headers.NonValidated.TryGetValues(name, out var values)
        || response.Message.Content.Headers.NonValidated.TryGetValues(name, out values) ? values.ToString() : "";

    private static ByteArrayContent Content(byte[] body, string? type, string? encoding = null)
    {
        var content = new ByteArrayContent(body);
        if (type is not null) content.Headers.TryAddWithoutValidation("Content-Type", type);
        if (encoding is not null) content.Headers.ContentEncoding.Add(encoding);
        return content;
    }

    private Task<Answered> PutAsync(string? type, string? encoding = null, string query = "") =>
        node.SendAsync("PUT", _path + query, Content([(byte)'v'], type, encoding));

    private Task<Answered> PostAsync(byte[] body, string charset) =>
        node.SendAsync("POST", _path.Replace("keys", "registers"), Content(body, Json + charset));
}
