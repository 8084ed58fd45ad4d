using System.Buffers;
using System.Text.Json;
using Dynamo.Client;
using Dynamo.Http.Answers;
using Dynamo.Http.Documents;
using Dynamo.Http.Errors;
using Dynamo.Http.Routing;
using Microsoft.AspNetCore.Http;

namespace Dynamo.Http.Batches;

/// <summary>Streams a result per key, in order.</summary>
internal static class KeyResults
{
    /// <summary>Requests in flight for one batch.</summary>
    public const int Window = 64;

    private const int FlushBytes = 40 << 10;

    public static KeyResult Failed(DynamoKey key, Exception error)
    {
        var problem = Problems.Of(error) ?? throw error;
        return new KeyResult(new ByteText(key.Bytes), KeyName.SortOf(key), problem.Status, Problem: problem);
    }

    public static byte[] JsonOf(KeyResult result) => JsonSerializer.SerializeToUtf8Bytes(result, HttpJson.Plain.KeyResult);

    /// <param name="requests">Lazy: each starts when it is enumerated. Their results must be small.</param>
    public static async IAsyncEnumerable<byte[]> InOrder(IEnumerable<Task<KeyResult>> requests)
    {
        var inFlight = new Queue<Task<KeyResult>>();
        foreach (var request in requests)
        {
            inFlight.Enqueue(request);
            if (inFlight.Count == Window) yield return JsonOf(await inFlight.Dequeue());
        }
        while (inFlight.TryDequeue(out var oldest)) yield return JsonOf(await oldest);
    }

    /// <param name="fields">JSON members that precede "results", without braces.</param>
    public static Task SendAsync(HttpContext http, IAsyncEnumerable<byte[]> results, ReadOnlyMemory<byte> fields = default)
    {
        http.Response.ContentType = MediaTypes.Json;
        var head = new ArrayBufferWriter<byte>();
        head.Write("{"u8);
        head.Write(fields.Span);
        head.Write(fields.IsEmpty ? "\"results\":["u8 : ",\"results\":["u8);
        return WriteAsync(http, head, results, isLines: false);
    }

    /// <param name="document">A JSON object whose last member is an empty array, which receives the elements.</param>
    public static Task FillAsync(HttpContext http, ReadOnlySpan<byte> document, IAsyncEnumerable<byte[]> elements)
    {
        http.Response.ContentType = MediaTypes.Json;
        var head = new ArrayBufferWriter<byte>();
        head.Write(document[..^"]}".Length]);
        return WriteAsync(http, head, elements, isLines: false);
    }

    public static Task WriteLinesAsync(HttpContext http, IAsyncEnumerable<byte[]> results) =>
        WriteAsync(http, new ArrayBufferWriter<byte>(), results, isLines: true);

    private static async Task WriteAsync(
        HttpContext http, ArrayBufferWriter<byte> pending, IAsyncEnumerable<byte[]> results, bool isLines)
    {
        var isFirst = true;
        await foreach (var json in results)
        {
            if (!isLines && !isFirst) pending.Write(","u8);
            isFirst = false;
            if (pending.WrittenCount + json.Length > FlushBytes) await FlushAsync();
            if (json.Length > FlushBytes) await http.Response.Body.WriteAsync(json, http.RequestAborted);
            else pending.Write(json);
            if (isLines) pending.Write("\n"u8);
        }
        if (!isLines) pending.Write("]}"u8);
        await FlushAsync();

        async Task FlushAsync()
        {
            await http.Response.Body.WriteAsync(pending.WrittenMemory, http.RequestAborted);
            pending.ResetWrittenCount();
        }
    }
}
