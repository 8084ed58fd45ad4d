using System.Text;
using System.Text.Json.Serialization.Metadata;
using Dynamo.Client;
using Dynamo.Client.DataTypes;
using Dynamo.Core.Access;
using Dynamo.Http.Answers;
using Dynamo.Http.DataTypes;
using Dynamo.Http.Errors;
using Dynamo.Http.Requests;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Fuzzing.Targets;

/// <summary>What of a request this product reads itself: Kestrel has read the rest.</summary>
internal static class HttpTargets
{
    private const int MaxValueBytes = 1 << 20;
    private static readonly string[] Parameters = [.. RequestOptions.NamesOf(RequestOptions.Write), "prefix", "after"];
    private static readonly IReadOnlyList<byte[]> Escapes = [.. new[] { "%00", "%2F", "%ff", "%", "/", "..", "+", "&", "=", "?", "://" }.Select(ByteNotes.Text)];

    private static readonly Func<HttpContext, Task<DynamoUpdate>>[] Updates =
    [
        http => Read(http, HttpJson.Plain.CounterUpdate, UpdateText.Of), http => Read(http, HttpJson.Plain.SetUpdate, UpdateText.Of),
        http => Read(http, HttpJson.Plain.RegisterUpdate, UpdateText.Of), http => Read(http, HttpJson.Plain.FlagUpdate, UpdateText.Of),
        http => Read(http, HttpJson.Plain.MapUpdate, UpdateText.Of),
    ];

    /// <summary>The target of a request line.</summary>
    public static readonly Target Paths = new("http-paths", Decode(input =>
    {
        var (names, path) = PathNames.Of(Latin(input));
        if (names?.Bucket is not { } bucket) return () => Target.Demand(path is null, "a path without names was changed");
        var start = $"/buckets/{Uri.EscapeDataString(bucket)}/keys";
        var again = PathNames.Of(names.Key is { } key ? $"{start}/{string.Concat(key.ToArray().Select(b => $"%{b:x2}"))}" : start).Names;
        return () => Target.Demand(again?.Bucket == bucket && names.Key.GetValueOrDefault().Span.SequenceEqual(again.Key.GetValueOrDefault().Span), "names that were written again are others");
    }), () => Lines("/buckets/default/keys/cart", "/buckets/b%20c/counters/%ff%2f?w=2", "http://n1:8100/buckets/b/keys", "/admin/explain/default/k", "/health/live"))
    {
        Words = Escapes,
    };

    /// <summary>A query.</summary>
    public static readonly Target Queries = new("http-queries", Decode(input =>
    {
        var http = new DefaultHttpContext();
        http.Request.QueryString = new QueryString("?" + Latin(input));
        var query = new QueryText(http.Request, Parameters);
        var settings = RequestOptions.Of(query);
        return () => Target.Demand(settings.Timeout is not { } time || (time > TimeSpan.Zero && time <= DynamoClient.LongestTimeout), $"a timeout of {settings.Timeout}");
    }), () => Lines("w=2&timeout=500ms&ttl=30m", "n=5&r=3&pr=1&pw=0&dw=1", "prefix=%ff+a&after=AAAA", "ttl=never"))
    {
        Words = [.. Escapes, .. Parameters.Select(ByteNotes.Text)],
    };

    /// <summary>A number for the type, and the body of an update.</summary>
    public static readonly Target Bodies = new("http-bodies", Decode(input =>
    {
        if (input.Length == 0) return null;
        var http = new DefaultHttpContext();
        http.Request.Body = new MemoryStream(input, 1, input.Length - 1);
        http.Request.ContentType = "application/json";
        _ = Updates[input[0] % Updates.Length](http).GetAwaiter().GetResult();
        return () => { };
    }), () => new[] { UpdateText.Counter, UpdateText.Set, UpdateText.Register, UpdateText.Flag, UpdateText.Map, """{"add":[{"base64":"/w=="}]}""" }.Select((text, i) => (byte[])[(byte)(i % 5), .. ByteNotes.Text(text)]))
    {
        Words = [.. new[] { "{", "}", "[", "]", "\"", "\\ud800", "\\u0000", "null", "1e999", "-9223372036854775809", "{\"base64\":\"", "\"add\":[", "\"update\":{" }.Select(ByteNotes.Text)],
    };

    /// <summary>The file of tokens.</summary>
    public static readonly Target TokenFiles = new("http-tokens", input =>
    {
        try
        {
            var list = TokenList.Parse(Encoding.UTF8.GetString(input).Split('\n'));
            return () => Target.Demand(list.Find("guess") is null, "a guess is accepted");
        }
        catch (FormatException)
        {
            return null;
        }
    }, () => Lines($"# who\nclient 2027-12-31 billing {new string('a', 64)}\nadmin never ops {new string('0', 64)}"));

    private static Func<byte[], Action?> Decode(Func<byte[], Action?> read) => input =>
    {
        try
        {
            return read(input);
        }
        catch (Exception e) when (Problems.Of(e) is { Status: >= 400 and < 500 })
        {
            return null;
        }
    };

    private static async Task<DynamoUpdate> Read<T>(HttpContext http, JsonTypeInfo<T> type, Func<T, DynamoUpdate> read)
        where T : class => read(await Body.JsonAsync(http, MaxValueBytes, type, "an update"));

    // Kestrel hands over what is not ASCII as Latin-1.
    private static string Latin(byte[] input) => Encoding.Latin1.GetString(input);

    private static IEnumerable<byte[]> Lines(params string[] lines) => lines.Select(ByteNotes.Text);
}
