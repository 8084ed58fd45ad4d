using System.Net.Http.Headers;
using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Core.Ring;
using Dynamo.Core.Versioning;
using Dynamo.Http.Answers;
using Dynamo.Http.Requests;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Tests;

public sealed class PreconditionTests(HttpNode node) : IClassFixture<HttpNode>
{
    // A deleted and an expired key read alike. All but the first share a context, as they do when values expire.
    private static readonly GetResult Never = new([], DynamoContext.None, 1);
    private static readonly GetResult Gone = new([], ContextAt(2), 1);
    private static readonly GetResult One = Gone with { Values = [new byte[1]] };
    private static readonly GetResult Two = Gone with { Values = [new byte[1], new byte[2]] };
    private static readonly GetResult Counter = Gone with { Data = [new CounterData(5)] };
    private static readonly GetResult Shrunk = Gone with { Data = [new CounterData(3)] };

    // Columns: Never, Gone, One, Two, Counter, Shrunk.
    [Theory]
    [InlineData("PUT", null, null, "200 200 200 200 200 200")]
    [InlineData("PUT", "*", null, "412 412 200 200 200 200")]
    [InlineData("PUT", "<context>", null, "412 412 200 200 200 200")]
    [InlineData("PUT", "<newer>", null, "412 412 200 200 200 200")]
    [InlineData("PUT", "<older>", null, "412 412 412 412 412 412")]
    [InlineData("PUT", "W/<context>", null, "412 412 412 412 412 412")]
    [InlineData("PUT", "", null, "412 412 412 412 412 412")]
    [InlineData("PUT", "\"\", \"!\", <two>", null, "412 412 412 200 412 412")]
    [InlineData("PUT", null, "*", "200 200 412 412 412 412")]
    [InlineData("PUT", null, "<older>, W/<context>", "200 200 412 200 200 200")]
    [InlineData("PUT", "*", "<two>", "412 412 200 412 200 200")]
    [InlineData("DELETE", "<counter>", null, "412 412 412 412 200 412")]
    [InlineData("GET", null, "*", "200 200 304 304 304 304")]
    [InlineData("GET", null, "<two>", "200 200 200 304 200 200")]
    [InlineData("HEAD", null, "W/<counter>", "200 200 200 200 304 200")]
    [InlineData("GET", "<newer>", null, "412 412 412 412 412 412")]
    [InlineData("GET", "<older>", "*", "412 412 412 412 412 412")]
    public void The_verdict_in_each_state(string method, string? ifMatch, string? ifNoneMatch, string statuses)
    {
        var request = new DefaultHttpContext { Request = { Method = method } }.Request;
        (request.Headers.IfMatch, request.Headers.IfNoneMatch) = (Filled(ifMatch), Filled(ifNoneMatch));
        var verdicts = new[] { Never, Gone, One, Two, Counter, Shrunk }.Select(Preconditions.Of(request).Evaluate)
            .Select(verdict => verdict switch { Verdict.Proceed => 200, Verdict.NotModified => 304, _ => 412 });
        Assert.Equal(statuses, string.Join(' ', verdicts));
    }

    // Columns: never written, deleted, one value, siblings.
    [Theory]
    [InlineData("GET", "If-Match", "\"other\"", "404 404 412 300")]
    [InlineData("GET", "If-None-Match", "*", "404 404 304 300")]
    [InlineData("PUT", "If-Match", "*", "412 412 200 200")]
    [InlineData("PUT", "If-Match", "<etag>", "412 412 200 200")]
    [InlineData("PUT", "If-None-Match", "*", "200 200 412 412")]
    [InlineData("PUT", "If-None-Match", "<etag>", "200 200 412 412")]
    [InlineData("DELETE", "If-Match", "*", "404 404 200 200")]
    [InlineData("DELETE", "If-None-Match", "*", "404 404 412 412")]
    public async Task The_response_in_each_state(string method, string header, string value, string statuses)
    {
        var seen = new List<int>();
        foreach (var history in new string[][] { [], ["PUT", "DELETE"], ["PUT"], ["PUT", "PUT"] })
        {
            var path = $"/buckets/b/keys/{Guid.NewGuid()}";
            foreach (var step in history) await node.SendAsync(step, path, null);
            var before = await node.GetAsync(path);
            var tags = value.Replace("<etag>", before.Message.Headers.ETag?.Tag ?? "\"none\"");
            seen.Add((await node.SendAsync(method, path, null, (header, tags))).Status);
            var after = seen[^1] != 200 ? before.Status : method == "PUT" ? 200 : 404;
            Assert.Equal(after, (await node.GetAsync(path)).Status);
        }
        Assert.Equal(statuses, string.Join(' ', seen));
    }

    [Theory]
    [InlineData(true, 8)]
    [InlineData(false, 1)]
    public async Task Racing_writers_make_no_siblings(bool isAny, int winners)
    {
        var path = $"/buckets/b/keys/race-{isAny}";
        var first = await node.PutAsync(path, "first");
        var header = ("If-Match", isAny ? "*" : $"\"{first.Context}\"");
        var puts = await Task.WhenAll(Enumerable.Range(0, 8).Select(i => node.PutAsync(path, $"{i}", header)));
        Assert.Equal((winners, 8 - winners), (puts.Count(p => p.Status == 200), puts.Count(p => p.Status == 412)));
        Assert.Equal(200, (await node.GetAsync(path)).Status);
    }

    [Fact]
    public async Task A_fragment_is_not_stored()
    {
        const string path = "/buckets/b/keys/range";
        using var part = new StringContent("XY") { Headers = { ContentRange = new ContentRangeHeaderValue(2, 3, 10) } };
        HttpNode.AssertProblem(await node.SendAsync("PUT", path, part), 400, "Content-Range");
        Assert.Equal(404, (await node.GetAsync(path)).Status);
    }

    private static string? Filled(string? header) => header?
        .Replace("<context>", $"\"{One.Context}\"")
        .Replace("<older>", $"\"{ContextAt(1)}\"")
        .Replace("<newer>", $"\"{ContextAt(3)}\"")
        .Replace("<two>", $"\"{EntityTags.Of(Two)}\"")
        .Replace("<counter>", $"\"{EntityTags.Of(Counter)}\"");

    private static DynamoContext ContextAt(long writes)
    {
        var tokens = new ContextToken("secret"u8);
        var clock = CausalContext.Of([new Dot(new Tenure(new StoreId(1), 1), writes)], []);
        return DynamoContext.Parse(ContextToken.ToText(tokens.Seal(clock, StorageKey.Of("key"))));
    }
}
