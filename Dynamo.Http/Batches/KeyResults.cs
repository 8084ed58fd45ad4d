using System.Buffers;
using System.Text.Json;
using Dynamo.Client;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Batches;

/// <summary>Runs a request per key and streams the results in order. Memory is bounded by the window.</summary>
internal static class KeyResults
{
    private const int Window = 64;
    private const int FlushBytes = 64 << 10;

    /// <summary>Lazy: each get starts when it is enumerated.</summary>
    public static IEnumerable<Task<KeyResult>> Read(
        DynamoClient client, IEnumerable<DynamoKey> keys, RequestSettings settings, CancellationToken aborted) =>
        keys.Select(async key =>
        {
            var got = await client.TryGetAsync(key, settings, aborted);
            return got.IsDone ? KeyResult.Of(key, got.Value) : Failed(new ByteText(key.Bytes), got.Error);
        });

    public static KeyResult Failed(ByteText key, Exception error)
    {
        var problem = Problems.Of(error) ?? throw error;
        return new KeyResult(key, problem.Status, Problem: problem);
    }

    /// <param name="fields">JSON members that precede "results", without braces.</param>
    public static async Task SendAsync(
        HttpContext http, IEnumerable<Task<KeyResult>> results, ReadOnlyMemory<byte> fields = default)
    {
        http.Response.ContentType = MediaTypes.Json;
        await http.Response.StartAsync(http.RequestAborted);
        var body = http.Response.BodyWriter;
        body.Write("{"u8);
        body.Write(fields.Span);
        body.Write(fields.IsEmpty ? "\"results\":["u8 : ",\"results\":["u8);
        await WriteAsync(http, results, isLines: false);
        body.Write("]}"u8);
    }

    public static async Task WriteAsync(HttpContext http, IEnumerable<Task<KeyResult>> results, bool isLines)
    {
        // Once the response has started, a failure aborts the connection instead of appending a problem document.
        await http.Response.StartAsync(http.RequestAborted);
        var (body, inFlight) = (http.Response.BodyWriter, new Queue<Task<KeyResult>>());
        using var next = results.GetEnumerator();
        for (var isFirst = true; ; isFirst = false)
        {
            while (inFlight.Count < Window && next.MoveNext()) inFlight.Enqueue(next.Current);
            if (!inFlight.TryDequeue(out var oldest)) return;
            var json = JsonSerializer.SerializeToUtf8Bytes(await oldest, HttpJson.Plain.KeyResult);
            if (!isLines && !isFirst) body.Write(","u8);
            body.Write(json);
            if (isLines) body.Write("\n"u8);
            if (body.UnflushedBytes >= FlushBytes) await body.FlushAsync(http.RequestAborted);
        }
    }
}
